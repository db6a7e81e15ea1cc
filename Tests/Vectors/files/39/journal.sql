--
-- PostgreSQL database dump
--

\restrict X9IzemvX5ReeTnSalPc9ASwGzbrkzvl6cBAjko88GNCvlJIPWsgXENJzQXO2GsW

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
    problem_cause text,
    source_row text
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
1	1337	\\xad79db47646591748d949d3a6a537a702f25a267	9	f	\\x7b2267656e65736973223a2262633336373839653761316532383134333634363432323938323866383137643636313266376234373764363635393166663936613965303634626363393861222c226e6f646573223a5b22687474703a2f2f3132372e302e302e313a3436373035225d2c226861735f66696e616c697a65645f746167223a747275652c226578706c61696e65645f636f756e74223a322c22636f6e6669726d65645f636f756e74223a302c226d696e65645f636f756e74223a322c2266696e616c5f636f756e74223a322c227375737065637473223a5b5d7d
\.


--
-- Data for Name: attempts; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.attempts (payment, "position", account, slot, unsigned, is_cancellation, hash, is_sent, raw, rank, status, mined_hash, block, block_hash, result, requested_ms, details) FROM stdin;
1	0	1	0	\\x02f86e82053980843b9aca0084b2d05e0082f313947c7c7c7c7c7c7c7c7c7c7c7c7c7c7c7c7c7c7c7c80b844a9059cbb000000000000000000000000a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a100000000000000000000000000000000000000000000000000000000002dc6c0c0	f	\\xd5d179a0825d302908033868cf06eb921393df855cc28cac3ef79dfd1aa37db5	t	\N	1	final	\\xd5d179a0825d302908033868cf06eb921393df855cc28cac3ef79dfd1aa37db5	2	\\xf2ee15ea639b73fa3db9b34a245bdfa015c260c598b211bf05a1ecc4b3e3b4f2	paid	\N	\\x7b22666565223a22313031393234303030303030303030222c2274696d655f6d73223a313739393531373431303030307d
2	0	1	1	\\x02f86e82053901843b9aca0084b2d05e0082f313947c7c7c7c7c7c7c7c7c7c7c7c7c7c7c7c7c7c7c7c80b844a9059cbb000000000000000000000000b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b200000000000000000000000000000000000000000000000000000000001e8480c0	f	\\x80df39c88dc448116d41ab0579c36e4028f8356ccdd8e0d14ea63892b77cb64f	t	\N	1	final	\\x80df39c88dc448116d41ab0579c36e4028f8356ccdd8e0d14ea63892b77cb64f	3	\\x69c322e3248a5dfc29d73c5b0553b0185a35cd5bb6386747517ef7e53b15e287	paid	\N	\\x7b22666565223a22313031393234303030303030303030222c2274696d655f6d73223a313739393531373431303030307d
\.


--
-- Data for Name: events; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.events (number, tag, payment, time_ms, state, body) FROM stdin;
1	\\x61799dbd193c9a22	1	1799517409841	sent	\\x7b226e756d626572223a312c226964223a22452d313031222c227374617465223a2273656e74222c2266696e616c223a66616c73652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307841443739644234373634363539313734384439343944336136413533374137303266323561323637222c22746f223a22307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c226e616d65223a22416e6e222c22616d6f756e74223a223320555344222c226e6f6e6365223a302c227472616e73616374696f6e5f6964223a22307864356431373961303832356433303239303830333338363863663036656239323133393364663835356363323863616333656637396466643161613337646235222c22636f6e6669726d6174696f6e73223a302c2263726561746564223a22323032372d30312d30395431373a35363a34392e3539315a222c227175616e74697479223a2233222c2273796d626f6c223a22555344222c226c697374223a226c6973742d376232386365227d
2	\\x3c245f377069939a	2	1799517409841	sent	\\x7b226e756d626572223a322c226964223a22452d313032222c227374617465223a2273656e74222c2266696e616c223a66616c73652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307841443739644234373634363539313734384439343944336136413533374137303266323561323637222c22746f223a22307862326232623262326232423262324232423262326232423242326232423242326232623262326232222c226e616d65223a2242656e222c22616d6f756e74223a223220555344222c226e6f6e6365223a312c227472616e73616374696f6e5f6964223a22307838306466333963383864633434383131366434316162303537396333366534303238663833353663636464386530643134656136333839326237376362363466222c22636f6e6669726d6174696f6e73223a302c2263726561746564223a22323032372d30312d30395431373a35363a34392e3834315a222c227175616e74697479223a2232222c2273796d626f6c223a22555344222c226c697374223a226c6973742d376232386365227d
3	\\xfed632e4e97033a8	1	1799517410091	mined	\\x7b226e756d626572223a312c226964223a22452d313031222c227374617465223a226d696e6564222c2266696e616c223a66616c73652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307841443739644234373634363539313734384439343944336136413533374137303266323561323637222c22746f223a22307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c226e616d65223a22416e6e222c22616d6f756e74223a223320555344222c226e6f6e6365223a302c227472616e73616374696f6e5f6964223a22307864356431373961303832356433303239303830333338363863663036656239323133393364663835356363323863616333656637396466643161613337646235222c22636f6e6669726d6174696f6e73223a312c2263726561746564223a22323032372d30312d30395431373a35363a34392e3539315a222c227175616e74697479223a2233222c2273796d626f6c223a22555344222c22666565223a22302e30303031303139323420455448222c22626c6f636b5f74696d65223a22323032372d30312d30395431373a35363a35302e3030305a222c226c697374223a226c6973742d376232386365227d
4	\\x0529533ea2d55caa	2	1799517410341	mined	\\x7b226e756d626572223a322c226964223a22452d313032222c227374617465223a226d696e6564222c2266696e616c223a66616c73652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307841443739644234373634363539313734384439343944336136413533374137303266323561323637222c22746f223a22307862326232623262326232423262324232423262326232423242326232423242326232623262326232222c226e616d65223a2242656e222c22616d6f756e74223a223220555344222c226e6f6e6365223a312c227472616e73616374696f6e5f6964223a22307838306466333963383864633434383131366434316162303537396333366534303238663833353663636464386530643134656136333839326237376362363466222c22636f6e6669726d6174696f6e73223a312c2263726561746564223a22323032372d30312d30395431373a35363a34392e3834315a222c227175616e74697479223a2232222c2273796d626f6c223a22555344222c22666565223a22302e30303031303139323420455448222c22626c6f636b5f74696d65223a22323032372d30312d30395431373a35363a35302e3030305a222c226c697374223a226c6973742d376232386365227d
5	\\xd489fddc72a8399b	1	1799517410841	mined	\\x7b226e756d626572223a312c226964223a22452d313031222c227374617465223a226d696e6564222c2266696e616c223a747275652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307841443739644234373634363539313734384439343944336136413533374137303266323561323637222c22746f223a22307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c226e616d65223a22416e6e222c22616d6f756e74223a223320555344222c226e6f6e6365223a302c227472616e73616374696f6e5f6964223a22307864356431373961303832356433303239303830333338363863663036656239323133393364663835356363323863616333656637396466643161613337646235222c22636f6e6669726d6174696f6e73223a382c2263726561746564223a22323032372d30312d30395431373a35363a34392e3539315a222c227175616e74697479223a2233222c2273796d626f6c223a22555344222c22666565223a22302e30303031303139323420455448222c22626c6f636b5f74696d65223a22323032372d30312d30395431373a35363a35302e3030305a222c226c697374223a226c6973742d376232386365227d
6	\\xd18cf4b13ba77b20	2	1799517410841	mined	\\x7b226e756d626572223a322c226964223a22452d313032222c227374617465223a226d696e6564222c2266696e616c223a747275652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307841443739644234373634363539313734384439343944336136413533374137303266323561323637222c22746f223a22307862326232623262326232423262324232423262326232423242326232423242326232623262326232222c226e616d65223a2242656e222c22616d6f756e74223a223220555344222c226e6f6e6365223a312c227472616e73616374696f6e5f6964223a22307838306466333963383864633434383131366434316162303537396333366534303238663833353663636464386530643134656136333839326237376362363466222c22636f6e6669726d6174696f6e73223a372c2263726561746564223a22323032372d30312d30395431373a35363a34392e3834315a222c227175616e74697479223a2232222c2273796d626f6c223a22555344222c22666565223a22302e30303031303139323420455448222c22626c6f636b5f74696d65223a22323032372d30312d30395431373a35363a35302e3030305a222c226c697374223a226c6973742d376232386365227d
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
12	7728868417070707495/16385/00000001	729	116494522324451121	28e9738c-7467-4048-8b38-a1506f4a7d7e
\.


--
-- Data for Name: lists; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.lists (caller, name, announced, rejected_ms, rejected_by, rejection_reason, is_held) FROM stdin;
payouts	list-7b28ce	\N	\N	\N	\N	\N
\.


--
-- Data for Name: log_positions; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.log_positions (number, body) FROM stdin;
25314787875739493	{"complete":{"position":{"runs":[{"run":"14f7cd9a4f8d56ec6713c831946221fc","count":5,"hash":"36e0a611ed98841e8a758ac1eb3dd6e6b05199617ec11f7e26230509b5b074ab","time_ms":1799517409214,"file":"3f06576f2a582e029c5e699ac4b36af3","key":"04d2637a85e22f04dad1d4accb94599f57c26ba5adb3aa2b58405b329d35bf64052ed3dbcf62223d21ae938f1d1f276d5f1fa9576783a2f199af64ff351106cc7a0419288b7f7fb3d2cb623b9c9ef94252b7ec351b1fec999b6c2ef005248a25bc0ab526ef4918896688af231990d74e1cdca51cc37a75b15c0a09a22771b60b2d4e"}],"files":[{"head":"3f06576f2a582e029c5e699ac4b36af3","offset":9379}]},"count":0,"first_ms":1799517409180,"last_ms":1799517409214,"signatures":[],"requests":[]}}
\.


--
-- Data for Name: payments; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.payments (number, id, account, key, effect, created_ms, note, recipient, name, amount, caller, transfer, max_fee, phase, continues, is_stuck, problem, reason, explanation, request, since_ms, repeat_mark, was_dropped, state, is_open, to_wallet, review, coin, list, needs_screening, refusal_cause, problem_cause, source_row) FROM stdin;
1	E-101	1	1	\\xa678c5945ef2381f991551665cb090fd0568770866e2e7eeea4d1d63801ea81e	1799517409591	\N	0xA1A1a1a1A1A1A1A1A1a1a1a1a1a1A1A1a1A1a1a1	Ann	3 USD	payouts	\\x7b22636861696e4964223a223078353339222c22746f223a22307837633763376337633763376337633763376337633763376337633763376337633763376337633763222c2276616c7565223a22307830222c2264617461223a22307861393035396362623030303030303030303030303030303030303030303030306131613161316131613161316131613161316131613161316131613161316131613161316131613130303030303030303030303030303030303030303030303030303030303030303030303030303030303030303030303030303030303030303030326463366330227d	5973792000000000	sending	t	f	\N	\N	\N	\N	1799517409841	\N	f	mined	f	\N	\\x7b2272656a656374696f6e73223a5b5d7d	ETH	list-7b28ce	f	\N	\N	row 1\ndate=2026-10-31\nid#e6886a2e\nname#49915e0d
2	E-102	1	2	\\x3ed86479d5d2bc53a0f841ee7fb05c0e55fa0511e0d01c7eb7d1447690535e12	1799517409841	\N	0xb2b2b2b2b2B2b2B2B2b2b2B2B2b2B2B2b2b2b2b2	Ben	2 USD	payouts	\\x7b22636861696e4964223a223078353339222c22746f223a22307837633763376337633763376337633763376337633763376337633763376337633763376337633763222c2276616c7565223a22307830222c2264617461223a22307861393035396362623030303030303030303030303030303030303030303030306232623262326232623262326232623262326232623262326232623262326232623262326232623230303030303030303030303030303030303030303030303030303030303030303030303030303030303030303030303030303030303030303030316538343830227d	5973792000000000	sending	t	f	\N	\N	\N	\N	1799517409841	\N	f	mined	f	\N	\\x7b2272656a656374696f6e73223a5b5d7d	ETH	list-7b28ce	f	\N	\N	row 1\ndate=2026-10-31\nid#f3908ce7\nname#6700869c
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
116494522324451121	17408	1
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

\unrestrict X9IzemvX5ReeTnSalPc9ASwGzbrkzvl6cBAjko88GNCvlJIPWsgXENJzQXO2GsW

