-- The tables that EscrowMQ's libraries use in an application's database.
create table if not exists escrow_tx (
  tx_id      varchar(64) not null primary key,
  state      char(1)     not null,
  created_at timestamp   default current_timestamp
);
create table if not exists escrow_inbox (
  consumer_group  varbinary(1020) not null,
  message_key     varbinary(1020) not null,
  processed_at_ms bigint not null,
  content_hash    varchar(64),
  primary key (consumer_group, message_key),
  index escrow_inbox_by_time (processed_at_ms)
);
create table if not exists escrow_step (
  step_id         varchar(32) not null primary key,
  state           varchar(9) not null,
  answer          mediumtext character set utf8mb4 not null,
  processed_at_ms bigint not null,
  index escrow_step_by_time (processed_at_ms)
);
-- The outbox of an application, and the state of its relay.
-- Ids must increase in the order of the inserts, across all sessions.
create table if not exists escrow_outbox (
  id            bigint not null auto_increment primary key,
  nonce         bigint not null,
  state         varchar(255) default 'new' not null,
  message_id    varchar(128) not null,
  topic         varchar(127) not null,
  key_hash      bigint not null,
  created_at_ms bigint not null,
  body_bytes    bigint not null,
  reason        varchar(1000) null,
  properties    longblob not null,
  body          longblob not null,
  index escrow_outbox_by_state (state, id)
) engine = InnoDB default character set utf8mb4 collate utf8mb4_bin;
create table if not exists escrow_outbox_relay (
  name            varchar(255) not null primary key,
  source_id       varchar(127) not null,
  epoch           bigint not null,
  holder          bigint not null,
  heartbeat       bigint not null,
  inherited_batch bigint default 0 not null,
  sole_broker     varchar(200) null
) engine = InnoDB default character set utf8mb4 collate utf8mb4_bin;
