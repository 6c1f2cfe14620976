-- The tables that EscrowMQ's libraries use in an application's database.
create table if not exists escrow_tx (
  tx_id      varchar(64) not null primary key,
  state      char(1)     not null,
  created_at timestamp   default current_timestamp
);
create table if not exists escrow_inbox (
  consumer_group  varchar(255) not null,
  message_key     varchar(255) not null,
  processed_at_ms bigint not null,
  content_hash    varchar(64),
  primary key (consumer_group, message_key)
);
create index if not exists escrow_inbox_by_time on escrow_inbox (processed_at_ms);
create table if not exists escrow_step (
  step_id         varchar(32) not null primary key,
  state           varchar(9) not null,
  answer          text not null,
  processed_at_ms bigint not null
);
create index if not exists escrow_step_by_time on escrow_step (processed_at_ms);
-- The outbox of an application, and the state of its relay.
-- Ids must increase in the order of the inserts, across all sessions.
-- Vacuum does not truncate the table, because the lock for the truncation blocks inserts.
create table if not exists escrow_outbox (
  id            bigint generated always as identity primary key,
  nonce         bigint not null,
  state         varchar(255) collate "C" default 'new' not null,
  message_id    varchar(128) not null,
  topic         varchar(127) not null,
  key_hash      bigint not null,
  created_at_ms bigint not null,
  body_bytes    bigint not null,
  reason        varchar(1000) null,
  properties    bytea not null,
  body          bytea not null
) with (vacuum_truncate = false);
create index if not exists escrow_outbox_by_state on escrow_outbox (state, id);
create table if not exists escrow_outbox_relay (
  name            varchar(255) collate "C" not null primary key,
  source_id       varchar(127) not null,
  epoch           bigint not null,
  holder          bigint not null,
  heartbeat       bigint not null,
  inherited_batch bigint default 0 not null,
  sole_broker     varchar(200) null
);
