-- The intake of EscrowMQ on YugabyteDB and CockroachDB: applications insert messages here within their own transactions, and
-- a server looks for them. Run it outside a transaction. The script may be repeated: what is there stays.

-- YugabyteDB keeps rows in the order of their keys only if it is told to. Other databases have no such setting.
select set_config(name, 'off', false) from pg_settings where name = 'yb_use_hash_splitting_by_default';

create schema if not exists ${schema};

-- Messages leave in the order of their ids.
create table if not exists ${schema}.escrow_intake (
  id             bigint generated always as identity (cache 1) primary key,
  topic          text   not null check (topic ~ '^[A-Za-z0-9_|-][A-Za-z0-9_|%-]{0,126}$'),
  body           bytea  not null check (octet_length(body) <= 4194304),
  message_keys   text   check (octet_length(message_keys) <= 4096),
  tags           text   check (octet_length(tags) <= 4096),
  properties     text   check (octet_length(properties) <= 24576),
  ordering_key   text   check (octet_length(ordering_key) <= 1024),
  deliver_at_ms  bigint check (deliver_at_ms >= 0),
  enqueued_at_ms bigint not null default (extract(epoch from clock_timestamp()) * 1000)::bigint
);

-- What can never be sent, with the reason.
create table if not exists ${schema}.escrow_intake_rejected (
  id             bigint primary key,
  topic          text   not null,
  body           bytea  not null,
  message_keys   text,
  tags           text,
  properties     text,
  ordering_key   text,
  deliver_at_ms  bigint,
  enqueued_at_ms bigint not null,
  rejected_at_ms bigint not null,
  reason         text   not null
);

-- One row: the version of these tables, the number in their messages' unique keys, and the store that moves the rows.
create table if not exists ${schema}.escrow_intake_state (
  only_row boolean primary key default true check (only_row),
  version  int4    not null,
  source   bigint  not null,
  store    text    not null default ''
);

insert into ${schema}.escrow_intake_state (version, source)
  values (1, (random() * 1000000000)::bigint * 1000000000 + (random() * 1000000000)::bigint)
  on conflict do nothing;

-- For the role of the application:
--   grant usage on schema ${schema} to APPLICATION;
--   grant insert on ${schema}.escrow_intake to APPLICATION;
-- For the role of the server:
--   grant usage on schema ${schema} to SERVER;
--   grant select, delete on ${schema}.escrow_intake to SERVER;
--   grant select, insert on ${schema}.escrow_intake_rejected to SERVER;
--   grant select, update on ${schema}.escrow_intake_state to SERVER;
