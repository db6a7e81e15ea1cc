--
-- PostgreSQL database dump
--

\restrict M9cjYbPyRt5gpQT671cahaT9TWkncyUXaY59E60g3RSxVeix72YMFKE84DIeBlF

-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

DROP INDEX IF EXISTS renclave.payments_of_list;
DROP INDEX IF EXISTS renclave.payments_in_state;
DROP INDEX IF EXISTS renclave.payments_by_effect;
DROP INDEX IF EXISTS renclave.open_payments;
DROP INDEX IF EXISTS renclave.final_attempts;
DROP INDEX IF EXISTS renclave.attempts_by_hash;
ALTER TABLE IF EXISTS ONLY renclave.webhooks DROP CONSTRAINT IF EXISTS webhooks_pkey;
ALTER TABLE IF EXISTS ONLY renclave.terms DROP CONSTRAINT IF EXISTS terms_pkey;
ALTER TABLE IF EXISTS ONLY renclave.signed_ids DROP CONSTRAINT IF EXISTS signed_ids_pkey;
ALTER TABLE IF EXISTS ONLY renclave.room DROP CONSTRAINT IF EXISTS room_pkey;
ALTER TABLE IF EXISTS ONLY renclave.reviews DROP CONSTRAINT IF EXISTS reviews_pkey;
ALTER TABLE IF EXISTS ONLY renclave.restorations DROP CONSTRAINT IF EXISTS restorations_pkey;
ALTER TABLE IF EXISTS ONLY renclave.payments DROP CONSTRAINT IF EXISTS payments_pkey;
ALTER TABLE IF EXISTS ONLY renclave.payments DROP CONSTRAINT IF EXISTS payments_id_key;
ALTER TABLE IF EXISTS ONLY renclave.payments DROP CONSTRAINT IF EXISTS payments_account_key_key;
ALTER TABLE IF EXISTS ONLY renclave.log_positions DROP CONSTRAINT IF EXISTS log_positions_pkey;
ALTER TABLE IF EXISTS ONLY renclave.lists DROP CONSTRAINT IF EXISTS lists_pkey;
ALTER TABLE IF EXISTS ONLY renclave.journal DROP CONSTRAINT IF EXISTS journal_pkey;
ALTER TABLE IF EXISTS ONLY renclave.failovers DROP CONSTRAINT IF EXISTS failovers_pkey;
ALTER TABLE IF EXISTS ONLY renclave.events DROP CONSTRAINT IF EXISTS events_pkey;
ALTER TABLE IF EXISTS ONLY renclave.attempts DROP CONSTRAINT IF EXISTS attempts_pkey;
ALTER TABLE IF EXISTS ONLY renclave.accounts DROP CONSTRAINT IF EXISTS accounts_pkey;
ALTER TABLE IF EXISTS ONLY renclave.accounts DROP CONSTRAINT IF EXISTS accounts_chain_id_address_key;
DROP TABLE IF EXISTS renclave.webhooks;
DROP TABLE IF EXISTS renclave.terms;
DROP TABLE IF EXISTS renclave.signed_ids;
DROP TABLE IF EXISTS renclave.room;
DROP TABLE IF EXISTS renclave.reviews;
DROP TABLE IF EXISTS renclave.restorations;
DROP TABLE IF EXISTS renclave.payments;
DROP TABLE IF EXISTS renclave.log_positions;
DROP TABLE IF EXISTS renclave.lists;
DROP TABLE IF EXISTS renclave.journal;
DROP TABLE IF EXISTS renclave.failovers;
DROP TABLE IF EXISTS renclave.events;
DROP TABLE IF EXISTS renclave.attempts;
DROP TABLE IF EXISTS renclave.accounts;
DROP FUNCTION IF EXISTS renclave.next_of_payments();
DROP FUNCTION IF EXISTS renclave.next_of_events();
DROP FUNCTION IF EXISTS renclave.next_of_accounts();
DROP SCHEMA IF EXISTS renclave;
--
-- Name: renclave; Type: SCHEMA; Schema: -; Owner: signer
--

CREATE SCHEMA renclave;


ALTER SCHEMA renclave OWNER TO signer;

--
-- Name: next_of_accounts(); Type: FUNCTION; Schema: renclave; Owner: signer
--

CREATE FUNCTION renclave.next_of_accounts() RETURNS bigint
    LANGUAGE plpgsql
    AS $$BEGIN RETURN (SELECT coalesce(max(number), 0) + 1 FROM renclave.accounts); END$$;


ALTER FUNCTION renclave.next_of_accounts() OWNER TO signer;

--
-- Name: next_of_events(); Type: FUNCTION; Schema: renclave; Owner: signer
--

CREATE FUNCTION renclave.next_of_events() RETURNS bigint
    LANGUAGE plpgsql
    AS $$BEGIN RETURN (SELECT coalesce(max(number), 0) + 1 FROM renclave.events); END$$;


ALTER FUNCTION renclave.next_of_events() OWNER TO signer;

--
-- Name: next_of_payments(); Type: FUNCTION; Schema: renclave; Owner: signer
--

CREATE FUNCTION renclave.next_of_payments() RETURNS bigint
    LANGUAGE plpgsql
    AS $$BEGIN RETURN (SELECT coalesce(max(number), 0) + 1 FROM renclave.payments); END$$;


ALTER FUNCTION renclave.next_of_payments() OWNER TO signer;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: accounts; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.accounts (
    number bigint DEFAULT renclave.next_of_accounts() NOT NULL,
    chain_id text NOT NULL COLLATE pg_catalog."C",
    address bytea NOT NULL,
    head bigint NOT NULL,
    is_restored boolean NOT NULL,
    family bytea NOT NULL
);


ALTER TABLE renclave.accounts OWNER TO signer;

--
-- Name: attempts; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.attempts (
    payment bigint NOT NULL,
    "position" bigint NOT NULL,
    account bigint NOT NULL,
    slot bigint NOT NULL,
    unsigned bytea,
    is_cancellation boolean NOT NULL,
    hash bytea,
    is_sent boolean NOT NULL,
    raw bytea,
    rank bigint NOT NULL,
    status text NOT NULL,
    mined_hash bytea,
    block bigint,
    block_hash bytea,
    result text,
    requested_ms bigint,
    details bytea
);


ALTER TABLE renclave.attempts OWNER TO signer;

--
-- Name: events; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.events (
    number bigint DEFAULT renclave.next_of_events() NOT NULL,
    tag bytea NOT NULL,
    payment bigint NOT NULL,
    time_ms bigint NOT NULL,
    state text NOT NULL,
    body bytea NOT NULL
);


ALTER TABLE renclave.events OWNER TO signer;

--
-- Name: failovers; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.failovers (
    number bigint NOT NULL
);


ALTER TABLE renclave.failovers OWNER TO signer;

--
-- Name: journal; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.journal (
    version bigint NOT NULL,
    origin text,
    writer text NOT NULL,
    term bigint,
    id uuid DEFAULT gen_random_uuid() NOT NULL
);


ALTER TABLE renclave.journal OWNER TO signer;

--
-- Name: lists; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.lists (
    caller text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    announced text,
    rejected_ms bigint,
    rejected_by text,
    rejection_reason text,
    is_held boolean
);


ALTER TABLE renclave.lists OWNER TO signer;

--
-- Name: log_positions; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.log_positions (
    number bigint NOT NULL,
    body text NOT NULL
);


ALTER TABLE renclave.log_positions OWNER TO signer;

--
-- Name: payments; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.payments (
    number bigint DEFAULT renclave.next_of_payments() NOT NULL,
    id text COLLATE pg_catalog."C",
    account bigint NOT NULL,
    key bigint NOT NULL,
    effect bytea NOT NULL,
    created_ms bigint NOT NULL,
    note text,
    recipient text,
    name text,
    amount text,
    caller text,
    transfer bytea,
    max_fee text,
    phase text NOT NULL,
    continues boolean NOT NULL,
    is_stuck boolean NOT NULL,
    problem text,
    reason text,
    explanation text,
    request text,
    since_ms bigint NOT NULL,
    repeat_mark text,
    was_dropped boolean NOT NULL,
    state text NOT NULL COLLATE pg_catalog."C",
    is_open boolean NOT NULL,
    to_wallet text,
    review bytea,
    coin text,
    list text,
    needs_screening boolean,
    refusal_cause text,
    problem_cause text
);


ALTER TABLE renclave.payments OWNER TO signer;

--
-- Name: restorations; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.restorations (
    number bigint NOT NULL
);


ALTER TABLE renclave.restorations OWNER TO signer;

--
-- Name: reviews; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.reviews (
    id text NOT NULL COLLATE pg_catalog."C",
    caller text NOT NULL COLLATE pg_catalog."C",
    review bytea NOT NULL
);


ALTER TABLE renclave.reviews OWNER TO signer;

--
-- Name: room; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.room (
    number bigint NOT NULL,
    filler text NOT NULL
);
ALTER TABLE ONLY renclave.room ALTER COLUMN filler SET STORAGE PLAIN;


ALTER TABLE renclave.room OWNER TO signer;

--
-- Name: signed_ids; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.signed_ids (
    id text NOT NULL COLLATE pg_catalog."C",
    claim bytea NOT NULL
);


ALTER TABLE renclave.signed_ids OWNER TO signer;

--
-- Name: terms; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.terms (
    term bigint NOT NULL,
    backend bigint NOT NULL,
    commits bigint NOT NULL
);


ALTER TABLE renclave.terms OWNER TO signer;

--
-- Name: webhooks; Type: TABLE; Schema: renclave; Owner: signer
--

CREATE TABLE renclave.webhooks (
    url bytea NOT NULL,
    delivered bigint NOT NULL
);


ALTER TABLE renclave.webhooks OWNER TO signer;

--
-- Data for Name: accounts; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.accounts (number, chain_id, address, head, is_restored, family) FROM stdin;
1	1337	\\xfb5eca6aca74238e56a77410894ca042e3153db1	0	f	\\x7b2267656e65736973223a2262633336373839653761316532383134333634363432323938323866383137643636313266376234373764363635393166663936613965303634626363393861222c226e6f646573223a5b22687474703a2f2f3132372e302e302e313a3434383435225d2c226861735f66696e616c697a65645f746167223a66616c73652c226578706c61696e65645f636f756e74223a302c22636f6e6669726d65645f636f756e74223a302c226d696e65645f636f756e74223a302c2266696e616c5f636f756e74223a302c227375737065637473223a5b5d7d
\.


--
-- Data for Name: attempts; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.attempts (payment, "position", account, slot, unsigned, is_cancellation, hash, is_sent, raw, rank, status, mined_hash, block, block_hash, result, requested_ms, details) FROM stdin;
\.


--
-- Data for Name: events; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.events (number, tag, payment, time_ms, state, body) FROM stdin;
1	\\x7e7a7cf8674d9096	1	1799461947048	waiting	\\x7b226e756d626572223a312c226964223a2263616e63656c6c6564222c227374617465223a2277616974696e67222c2266696e616c223a66616c73652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307866623565636136616341373432333845353661373734313038393463413034326533313533444231222c22746f223a22307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c226e616d65223a22416e6e222c22616d6f756e74223a223220455448222c22636f6e6669726d6174696f6e73223a302c22676f65735f6f6e223a747275652c2272657175657374223a226631376234616330656631613436623736623737313339633937343636373335222c22726561736f6e223a22617070726f76616c5f7265717569726564222c226578706c616e6174696f6e223a224f76657220746865206c696d697420706572207061796d656e74206f66207468652072756c65205c2265746865725c222e2057616974696e6720666f72203120617070726f76616c2e222c2263726561746564223a22323032372d30312d30395430323a33323a32372e3034385a222c227175616e74697479223a2232222c2273796d626f6c223a22455448227d
2	\\x521ab6776bd0ba0c	2	1799461947048	waiting	\\x7b226e756d626572223a322c226964223a22636f72726563746564222c227374617465223a2277616974696e67222c2266696e616c223a66616c73652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307866623565636136616341373432333845353661373734313038393463413034326533313533444231222c22746f223a22307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c226e616d65223a22416e6e222c22616d6f756e74223a223220455448222c22636f6e6669726d6174696f6e73223a302c22676f65735f6f6e223a747275652c2272657175657374223a223965393434343166366565383331313262303933373332643961613535613761222c22726561736f6e223a22617070726f76616c5f7265717569726564222c226578706c616e6174696f6e223a224f76657220746865206c696d697420706572207061796d656e74206f66207468652072756c65205c2265746865725c222e2057616974696e6720666f72203120617070726f76616c2e222c2263726561746564223a22323032372d30312d30395430323a33323a32372e3034385a222c227175616e74697479223a2232222c2273796d626f6c223a22455448227d
3	\\x388784429ce858f4	3	1799461947048	waiting	\\x7b226e756d626572223a332c226964223a2263616e63656c6c696e67222c227374617465223a2277616974696e67222c2266696e616c223a66616c73652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307866623565636136616341373432333845353661373734313038393463413034326533313533444231222c22746f223a22307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c226e616d65223a22416e6e222c22616d6f756e74223a223220455448222c22636f6e6669726d6174696f6e73223a302c22676f65735f6f6e223a747275652c2272657175657374223a226632656366313066633466386665376334336332356466303562393839343232222c22726561736f6e223a22617070726f76616c5f7265717569726564222c226578706c616e6174696f6e223a224f76657220746865206c696d697420706572207061796d656e74206f66207468652072756c65205c2265746865725c222e2057616974696e6720666f72203120617070726f76616c2e222c2263726561746564223a22323032372d30312d30395430323a33323a32372e3034385a222c227175616e74697479223a2232222c2273796d626f6c223a22455448227d
4	\\xb05c25078e2e3c8d	4	1799461947048	waiting	\\x7b226e756d626572223a342c226964223a2272656d6f766564222c227374617465223a2277616974696e67222c2266696e616c223a66616c73652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307866623565636136616341373432333845353661373734313038393463413034326533313533444231222c22746f223a22307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c226e616d65223a22416e6e222c22616d6f756e74223a22302e3520455448222c22636f6e6669726d6174696f6e73223a302c22676f65735f6f6e223a747275652c2272657175657374223a223932666531666133636163386531633761616131303535346562376135373066222c22726561736f6e223a22617070726f76616c5f7265717569726564222c226578706c616e6174696f6e223a2248656c6420666f7220617070726f76616c2e2057616974696e6720666f72203120617070726f76616c2e222c2263726561746564223a22323032372d30312d30395430323a33323a32372e3034385a222c227175616e74697479223a22302e35222c2273796d626f6c223a22455448222c226c697374223a224d6179222c22726571756972655f617070726f76616c73223a747275657d
5	\\xbbba3b443a0da660	4	1799461947048	waiting	\\x7b226e756d626572223a342c226964223a2272656d6f766564222c227374617465223a2277616974696e67222c2266696e616c223a66616c73652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307866623565636136616341373432333845353661373734313038393463413034326533313533444231222c22746f223a22307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c226e616d65223a22416e6e222c22616d6f756e74223a22302e3520455448222c22636f6e6669726d6174696f6e73223a302c22726561736f6e223a22726f775f6d697373696e67222c226578706c616e6174696f6e223a224974732066696c65206e6f206c6f6e67657220686173207468697320726f772e2043616e63656c2069742c206f722073656e6420697420616761696e20746f2061736b2074686520617070726f766572732e20546865206175646974206c6f6720646f65736e277420686176652074686973206465636973696f6e207965742c20616e6420746865207369676e6572206b6565707320747279696e6720746f207265636f72642069742e222c2263726561746564223a22323032372d30312d30395430323a33323a32372e3034385a222c227175616e74697479223a22302e35222c2273796d626f6c223a22455448222c226c697374223a224d6179222c22726571756972655f617070726f76616c73223a747275652c227769746864726177696e67223a747275652c226177616974735f6c6f67223a747275652c2272656d6f766564223a747275657d
6	\\xd5dfd938a750eca8	1	1799461947048	cancelled	\\x7b226e756d626572223a312c226964223a2263616e63656c6c6564222c227374617465223a2263616e63656c6c6564222c2266696e616c223a747275652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307866623565636136616341373432333845353661373734313038393463413034326533313533444231222c22746f223a22307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c226e616d65223a22416e6e222c22616d6f756e74223a223220455448222c22636f6e6669726d6174696f6e73223a302c226578706c616e6174696f6e223a22546865207369676e657220686173206e6f742073656e742074686973207061796d656e742e222c2263726561746564223a22323032372d30312d30395430323a33323a32372e3034385a222c227175616e74697479223a2232222c2273796d626f6c223a22455448222c227769746864726177696e67223a747275657d
7	\\xb75c9e81ae5717f1	2	1799461947048	waiting	\\x7b226e756d626572223a322c226964223a22636f72726563746564222c227374617465223a2277616974696e67222c2266696e616c223a66616c73652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307866623565636136616341373432333845353661373734313038393463413034326533313533444231222c22746f223a22307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c226e616d65223a22416e6e222c22616d6f756e74223a223320455448222c22636f6e6669726d6174696f6e73223a302c22676f65735f6f6e223a747275652c2272657175657374223a226466626632303330363332666230623435666633343936613734323330626134222c22726561736f6e223a22617070726f76616c5f7265717569726564222c226578706c616e6174696f6e223a224f76657220746865206c696d697420706572207061796d656e74206f66207468652072756c65205c2265746865725c222e2057616974696e6720666f72203120617070726f76616c2e222c2263726561746564223a22323032372d30312d30395430323a33323a32372e3034385a222c227175616e74697479223a2233222c2273796d626f6c223a22455448227d
\.


--
-- Data for Name: failovers; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.failovers (number) FROM stdin;
\.


--
-- Data for Name: journal; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.journal (version, origin, writer, term, id) FROM stdin;
11	7728630200825735431/16385/00000001	729	2192593657028608461	38d2f327-91fe-40f8-9cdb-61fae1cbbb22
\.


--
-- Data for Name: lists; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.lists (caller, name, announced, rejected_ms, rejected_by, rejection_reason, is_held) FROM stdin;
payouts	May	\N	\N	\N	\N	t
\.


--
-- Data for Name: log_positions; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.log_positions (number, body) FROM stdin;
8277388660733232	{"complete":{"position":{"runs":[{"run":"43efcbca858d3e524adcc47c0bc3e08a","count":13,"hash":"4e0bf245b51122dacfece94ab4d19a0daafdfc1cf41260472d564980da740a05","time_ms":1799461949119,"file":"bba3499642d4f53ff750f75d400b7343","key":"043132c6f6f875769d99fb8043b077ba4c56bfe5ef5cfab9f78d4f85cece886088d24a5f006a5588004ddc628a19af9213cd63014861910ec8e016cc84ef58aef9040b0ba351ab79f6ef35c58df6f0da71255bb1bd4b0c124d9647512d557cd5658c489a38ee90189e679161a5b66bc6ebf5a0f3659af9b3ae28bc873cc2e6f45e43"}],"files":[{"head":"bba3499642d4f53ff750f75d400b7343","offset":18017}]},"count":0,"first_ms":1799461946598,"last_ms":1799461949119,"signatures":[],"requests":[]}}
\.


--
-- Data for Name: payments; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.payments (number, id, account, key, effect, created_ms, note, recipient, name, amount, caller, transfer, max_fee, phase, continues, is_stuck, problem, reason, explanation, request, since_ms, repeat_mark, was_dropped, state, is_open, to_wallet, review, coin, list, needs_screening, refusal_cause, problem_cause) FROM stdin;
1	cancelled	1	1	\\xe341c811cb956342980bf32ec898681773fafdc10daee563c7687604328538c3	1799461947048	\N	0xA1A1a1a1A1A1A1A1A1a1a1a1a1a1A1A1a1A1a1a1	Ann	2 ETH	payouts	\\x7b22636861696e4964223a223078353339222c22746f223a22307861316131613161316131613161316131613161316131613161316131613161316131613161316131222c2276616c7565223a22307831626331366436373465633830303030222c2264617461223a223078227d	2016000000000000	cancelled	f	f	\N	\N	The signer has not sent this payment.	\N	1799461947048	\N	f	cancelled	t	\N	\\x7b2272656a656374696f6e73223a5b5d2c227769746864726177696e675f73696e63655f6d73223a313739393436313934373034382c2273746f7073223a5b7b226b696e64223a2263616e63656c222c227465726d73223a223232316131393633633830346134626139623735383534336135353633333538222c22737461747573223a226c6f67676564227d5d2c22756e6b6e6f776e223a747275657d	ETH	\N	f	\N	\N
2	corrected	1	2	\\xe3410f1998f1f2d4db19379b4961c02f8c4d99955966ab631a359d8fa3fe857f	1799461947048	\N	0xA1A1a1a1A1A1A1A1A1a1a1a1a1a1A1A1a1A1a1a1	Ann	3 ETH	payouts	\\x7b22636861696e4964223a223078353339222c22746f223a22307861316131613161316131613161316131613161316131613161316131613161316131613161316131222c2276616c7565223a22307832396132323431616636326330303030222c2264617461223a223078227d	2016000000000000	waiting	t	f	\N	approval_required	Over the limit per payment of the rule "ether". Waiting for 1 approval.	dfbf2030632fb0b45ff3496a74230ba4	1799461947048	\N	f	waiting	t	\N	\\x7b2272656a656374696f6e73223a5b5d2c2273746f7073223a5b7b226b696e64223a22636f7272656374222c227465726d73223a223939636536653038373262663062336532353830386139393330306238643839222c22737461747573223a226c6f67676564227d5d2c226561726c6965725f7465726d73223a22322045544820746f20307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c22756e6b6e6f776e223a747275657d	ETH	\N	f	\N	\N
3	cancelling	1	3	\\xe341c811cb956342980bf32ec898681773fafdc10daee563c7687604328538c3	1799461947048	\N	0xA1A1a1a1A1A1A1A1A1a1a1a1a1a1A1A1a1A1a1a1	Ann	2 ETH	payouts	\\x7b22636861696e4964223a223078353339222c22746f223a22307861316131613161316131613161316131613161316131613161316131613161316131613161316131222c2276616c7565223a22307831626331366436373465633830303030222c2264617461223a223078227d	2016000000000000	cancelled	f	f	\N	\N	The signer has not sent this payment.	\N	1799461947048	\N	f	waiting	t	\N	\\x7b2272656a656374696f6e73223a5b5d2c227769746864726177696e675f73696e63655f6d73223a313739393436313934373034382c2273746f7073223a5b7b226b696e64223a2263616e63656c222c227465726d73223a223232316131393633633830346134626139623735383534336135353633333538222c22737461747573223a22776973686564227d5d2c226c6f675f6f62737461636c65223a22497420697320726566757365642e222c22756e6b6e6f776e223a747275657d	ETH	\N	f	\N	\N
4	removed	1	4	\\x75ab9d30cbc3ded91a23eb7e41cac511271f021c173968ac48288759a0377921	1799461947048	\N	0xA1A1a1a1A1A1A1A1A1a1a1a1a1a1A1A1a1A1a1a1	Ann	0.5 ETH	payouts	\\x7b22636861696e4964223a223078353339222c22746f223a22307861316131613161316131613161316131613161316131613161316131613161316131613161316131222c2276616c7565223a223078366630356235396433623230303030222c2264617461223a223078227d	2016000000000000	waiting	f	f	\N	row_missing	Its file no longer has this row. Cancel it, or send it again to ask the approvers.	\N	1799461947048	\N	f	waiting	t	\N	\\x7b2272656a656374696f6e73223a5b5d2c2268656c645f62795f73656e646572223a747275652c2273746f7073223a5b7b226b696e64223a22686f6c64222c227465726d73223a223833373264313833313065393834333932613837643461376537616562643735222c22737461747573223a226c6f67676564227d5d2c22756e6b6e6f776e223a747275657d	ETH	May	f	\N	\N
\.


--
-- Data for Name: restorations; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.restorations (number) FROM stdin;
\.


--
-- Data for Name: reviews; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.reviews (id, caller, review) FROM stdin;
\.


--
-- Data for Name: room; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.room (number, filler) FROM stdin;
\.


--
-- Data for Name: signed_ids; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.signed_ids (id, claim) FROM stdin;
\.


--
-- Data for Name: terms; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.terms (term, backend, commits) FROM stdin;
2192593657028608461	14704	1
\.


--
-- Data for Name: webhooks; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.webhooks (url, delivered) FROM stdin;
\.


--
-- Name: accounts accounts_chain_id_address_key; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.accounts
    ADD CONSTRAINT accounts_chain_id_address_key UNIQUE (chain_id, address);


--
-- Name: accounts accounts_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.accounts
    ADD CONSTRAINT accounts_pkey PRIMARY KEY (number);


--
-- Name: attempts attempts_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.attempts
    ADD CONSTRAINT attempts_pkey PRIMARY KEY (payment, "position");


--
-- Name: events events_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.events
    ADD CONSTRAINT events_pkey PRIMARY KEY (number);


--
-- Name: failovers failovers_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.failovers
    ADD CONSTRAINT failovers_pkey PRIMARY KEY (number);


--
-- Name: journal journal_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.journal
    ADD CONSTRAINT journal_pkey PRIMARY KEY (id);


--
-- Name: lists lists_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.lists
    ADD CONSTRAINT lists_pkey PRIMARY KEY (caller, name);


--
-- Name: log_positions log_positions_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.log_positions
    ADD CONSTRAINT log_positions_pkey PRIMARY KEY (number);


--
-- Name: payments payments_account_key_key; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.payments
    ADD CONSTRAINT payments_account_key_key UNIQUE (account, key);


--
-- Name: payments payments_id_key; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.payments
    ADD CONSTRAINT payments_id_key UNIQUE (id);


--
-- Name: payments payments_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.payments
    ADD CONSTRAINT payments_pkey PRIMARY KEY (number);


--
-- Name: restorations restorations_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.restorations
    ADD CONSTRAINT restorations_pkey PRIMARY KEY (number);


--
-- Name: reviews reviews_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.reviews
    ADD CONSTRAINT reviews_pkey PRIMARY KEY (id, caller);


--
-- Name: room room_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.room
    ADD CONSTRAINT room_pkey PRIMARY KEY (number);


--
-- Name: signed_ids signed_ids_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.signed_ids
    ADD CONSTRAINT signed_ids_pkey PRIMARY KEY (id, claim);


--
-- Name: terms terms_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.terms
    ADD CONSTRAINT terms_pkey PRIMARY KEY (term);


--
-- Name: webhooks webhooks_pkey; Type: CONSTRAINT; Schema: renclave; Owner: signer
--

ALTER TABLE ONLY renclave.webhooks
    ADD CONSTRAINT webhooks_pkey PRIMARY KEY (url);


--
-- Name: attempts_by_hash; Type: INDEX; Schema: renclave; Owner: signer
--

CREATE INDEX attempts_by_hash ON renclave.attempts USING btree (hash, payment) WHERE (hash IS NOT NULL);


--
-- Name: final_attempts; Type: INDEX; Schema: renclave; Owner: signer
--

CREATE INDEX final_attempts ON renclave.attempts USING btree (account, slot, payment) WHERE (status = 'final'::text);


--
-- Name: open_payments; Type: INDEX; Schema: renclave; Owner: signer
--

CREATE INDEX open_payments ON renclave.payments USING btree (account) WHERE is_open;


--
-- Name: payments_by_effect; Type: INDEX; Schema: renclave; Owner: signer
--

CREATE INDEX payments_by_effect ON renclave.payments USING hash (effect) WHERE (id IS NOT NULL);


--
-- Name: payments_in_state; Type: INDEX; Schema: renclave; Owner: signer
--

CREATE INDEX payments_in_state ON renclave.payments USING btree (state, number);


--
-- Name: payments_of_list; Type: INDEX; Schema: renclave; Owner: signer
--

CREATE INDEX payments_of_list ON renclave.payments USING btree (list, number) WHERE (list IS NOT NULL);


--
-- PostgreSQL database dump complete
--

\unrestrict M9cjYbPyRt5gpQT671cahaT9TWkncyUXaY59E60g3RSxVeix72YMFKE84DIeBlF

