--
-- PostgreSQL database dump
--

\restrict pfeTnunTcLF3f62huUOa54TbEtrNL3qwRHvR8uvIfWYfywVyW42auYcHX2zxarT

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
    rejection_reason text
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
1	1337	\\x7eaf8717060ffc39c74410a042b0e04766edb4cc	8	f	\\x7b226e6f646573223a5b22687474703a2f2f3132372e302e302e313a3433323331225d2c226861735f66696e616c697a65645f746167223a747275652c226578706c61696e65645f636f756e74223a322c22636f6e6669726d65645f636f756e74223a302c226d696e65645f636f756e74223a322c2266696e616c5f636f756e74223a322c227375737065637473223a5b5d7d
\.


--
-- Data for Name: attempts; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.attempts (payment, "position", account, slot, unsigned, is_cancellation, hash, is_sent, raw, rank, status, mined_hash, block, block_hash, result, requested_ms, details) FROM stdin;
1	0	1	0	\N	f	\\xc7586cdf403679d0e44e8e75e7705f6f8e0a6c00e1c03f3e541f7cc09a40ac5c	f	\N	0	unchecked	\N	\N	\N	\N	\N	\N
2	0	1	1	\N	f	\\x05b7dd48a6eca51e21b91b681ecaf661c0d5a75bb7cdb2d28b28c39b245ae613	f	\N	0	final	\\x05b7dd48a6eca51e21b91b681ecaf661c0d5a75bb7cdb2d28b28c39b245ae613	5	\\xdbb8d0f4c497851a5043c6363657698cb1387682cac2f786c731f8936109d795	paid	\N	\\x7b22666565223a22363330303030303030303030303030222c2274696d655f6d73223a313739393039383239343030307d
\.


--
-- Data for Name: events; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.events (number, tag, payment, time_ms, state, body) FROM stdin;
1	\\xcbf47201952f95fe	2	1799098294711	waiting	\\x7b226e756d626572223a322c226964223a22494e562d31222c227374617465223a2277616974696e67222c2266696e616c223a66616c73652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307837456166383731373036304646633339633734343130613034324230453034373636654442346343222c22746f223a22307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c226e616d65223a22416e6e222c22616d6f756e74223a22302e30303030303030303030303030303030303220455448222c226e6f6e6365223a312c227472616e73616374696f6e5f6964223a22307830356237646434386136656361353165323162393162363831656361663636316330643561373562623763646232643238623238633339623234356165363133222c22636f6e6669726d6174696f6e73223a302c226578706c616e6174696f6e223a22546865206175646974206c6f672073686f777320746861742074686973207061796d656e7420776173207369676e65642c20627574206974206861736e2774206265656e206d696e65642e222c2263726561746564223a22323032372d30312d30345432313a33313a33312e3934325a222c227175616e74697479223a22302e303030303030303030303030303030303032222c2273796d626f6c223a22455448227d
2	\\x826c9b943ec22255	0	1799098294716	journal.restored	\\x7b226e756d626572223a302c227374617465223a2277616974696e67222c2266696e616c223a66616c73652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307837456166383731373036304646633339633734343130613034324230453034373636654442346343222c22636f6e6669726d6174696f6e73223a302c226578706c616e6174696f6e223a22546865206a6f75726e616c2068617320676f6e65206261636b20696e2074696d652e2053656e6420616c6c20756e66696e6973686564207061796d656e747320616761696e2077697468207468652073616d65204944732e222c2263726561746564223a22323032372d30312d30345432313a33313a33342e3731365a227d
3	\\xdd22664a6d97ce7d	2	1799098294729	mined	\\x7b226e756d626572223a322c226964223a22494e562d31222c227374617465223a226d696e6564222c2266696e616c223a747275652c22636861696e223a2231333337222c22636861696e5f6964223a2231333337222c2266726f6d223a22307837456166383731373036304646633339633734343130613034324230453034373636654442346343222c22746f223a22307841314131613161314131413141314131413161316131613161316131413141316131413161316131222c226e616d65223a22416e6e222c22616d6f756e74223a22302e30303030303030303030303030303030303220455448222c226e6f6e6365223a312c227472616e73616374696f6e5f6964223a22307830356237646434386136656361353165323162393162363831656361663636316330643561373562623763646232643238623238633339623234356165363133222c22636f6e6669726d6174696f6e73223a342c2263726561746564223a22323032372d30312d30345432313a33313a33312e3934325a222c227175616e74697479223a22302e303030303030303030303030303030303032222c2273796d626f6c223a22455448222c22666565223a22302e303030363320636f696e73222c22626c6f636b5f74696d65223a22323032372d30312d30345432313a33313a33342e3030305a227d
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
10	7727068323007045405/16385/00000001	729	1254078180606458048	d5f27ef1-7a42-4dff-8d1a-5d3e710776a5
\.


--
-- Data for Name: lists; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.lists (caller, name, announced, rejected_ms, rejected_by, rejection_reason) FROM stdin;
\.


--
-- Data for Name: log_positions; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.log_positions (number, body) FROM stdin;
36696403899814224	{"complete":{"position":{"runs":[{"run":"017766e5531cea030f48e46c88ffcda8","count":1006,"hash":"a23c6709100a35ed72bbf24fb5b18a563b7f7e3e73425809ae4d583ae853d0e8","time_ms":1799098294206,"file":"b94c3568ea31d1885b3de33b6d0d72e8","key":"043285e609c94bc1ee6148e19d5a7031179be944e81d963552a61b889a65230342721e1e59cadc40ea55e3755c9d2b292f3df13819620a4fea7ed2aa5196f2de9b04b6cf4ca4c6808b543a660a1c0fd77eee183b5349b5316548a7cabb5f6f89556c1c512d9ffed191a64415ff064d9e4f92e7705853e812f5a55b76b17afde2248a"}],"files":[{"head":"b94c3568ea31d1885b3de33b6d0d72e8","offset":1281557}]},"count":1001,"first_ms":1799098291653,"last_ms":1799098294206,"signatures":[],"requests":[]}}
\.


--
-- Data for Name: payments; Type: TABLE DATA; Schema: renclave; Owner: signer
--

COPY renclave.payments (number, id, account, key, effect, created_ms, note, recipient, name, amount, caller, transfer, max_fee, phase, continues, is_stuck, problem, reason, explanation, request, since_ms, repeat_mark, was_dropped, state, is_open, to_wallet, review, coin, list, needs_screening, refusal_cause, problem_cause) FROM stdin;
1	INV-0	1	1	\\x9633119e40f114e82904e86ee3721f3219e965842b20cd6a35ccad70dbab145c	1799098291927	\N	0xA1A1a1a1A1A1A1A1A1a1a1a1a1a1A1A1a1A1a1a1	Ann	0.000000000000000001 ETH	\N	\\x7b22636861696e4964223a223078353339222c22746f223a22307861316131613161316131613161316131613161316131613161316131613161316131613161316131222c2276616c7565223a22307831222c2264617461223a223078227d	\N	waiting	f	f	\N	\N	The audit log shows that this payment was signed, but it hasn't been mined.	\N	1799098294711	\N	f	outcome_unknown	f	\N	\\x7b2272656a656374696f6e73223a5b5d7d	\N	\N	f	\N	\N
2	INV-1	1	2	\\x3f00e342a474441d67ec2db1562e9b1ae0de94bfc42a162457b85f72720e405f	1799098291942	\N	0xA1A1a1a1A1A1A1A1A1a1a1a1a1a1A1A1a1A1a1a1	Ann	0.000000000000000002 ETH	\N	\\x7b22636861696e4964223a223078353339222c22746f223a22307861316131613161316131613161316131613161316131613161316131613161316131613161316131222c2276616c7565223a22307832222c2264617461223a223078227d	\N	waiting	f	f	\N	\N	The audit log shows that this payment was signed, but it hasn't been mined.	\N	1799098294711	\N	f	mined	f	\N	\\x7b2272656a656374696f6e73223a5b5d7d	\N	\N	f	\N	\N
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
1254078180606458048	24418	1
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

\unrestrict pfeTnunTcLF3f62huUOa54TbEtrNL3qwRHvR8uvIfWYfywVyW42auYcHX2zxarT

