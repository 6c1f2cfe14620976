-- The batches that a relay keeps, to send them again if a broker loses them.
-- Flyway runs this script at every start.
if object_id('escrow_outbox_sent') is null
begin
create table escrow_outbox_sent (
  broker            nvarchar(200) collate Latin1_General_BIN2 not null,
  batch_number      bigint not null,
  source_id         nvarchar(127) collate Latin1_General_BIN2 not null,
  batch_sequence    bigint not null,
  previous_sequence bigint not null,
  fingerprint       bigint not null,
  sent_at_ms        bigint not null,
  message_count     bigint not null,
  messages          varbinary(max) not null,
  primary key (broker, batch_number)
);
create index escrow_outbox_sent_by_time on escrow_outbox_sent (sent_at_ms);
end;
