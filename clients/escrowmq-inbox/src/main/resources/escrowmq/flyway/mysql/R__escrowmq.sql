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
