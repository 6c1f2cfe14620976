-- The batches that a relay keeps, to send them again if a broker loses them.
-- Flyway runs this script at every start.
create table if not exists escrow_outbox_sent (
  broker            varchar(200) not null,
  batch_number      bigint not null,
  source_id         varchar(127) not null,
  batch_sequence    bigint not null,
  previous_sequence bigint not null,
  fingerprint       bigint not null,
  sent_at_ms        bigint not null,
  message_count     bigint not null,
  messages          varbinary not null,
  primary key (broker, batch_number)
);
create index if not exists escrow_outbox_sent_by_time on escrow_outbox_sent (sent_at_ms);
