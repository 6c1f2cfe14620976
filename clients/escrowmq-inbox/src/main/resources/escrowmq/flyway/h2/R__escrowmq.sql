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
  answer          varchar(262144) not null,
  processed_at_ms bigint not null
);
create index if not exists escrow_step_by_time on escrow_step (processed_at_ms);
