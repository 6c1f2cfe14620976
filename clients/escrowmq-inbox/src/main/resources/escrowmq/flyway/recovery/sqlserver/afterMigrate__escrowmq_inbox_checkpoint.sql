-- The positions to which listeners return if this database goes back in time.
-- Flyway runs this script at every start.
if object_id('escrow_inbox_checkpoint') is null
begin
create table escrow_inbox_checkpoint (
  consumer_group    nvarchar(255) collate Latin1_General_BIN2 not null,
  broker_name       nvarchar(255) collate Latin1_General_BIN2 not null,
  tenant            nvarchar(255) collate Latin1_General_BIN2 not null,
  epoch             bigint not null,
  sequence_no       bigint not null,
  checkpoint_id     bigint not null,
  positions         varbinary(max) not null,
  message_key       nvarchar(255) null,
  primary key nonclustered (consumer_group, broker_name, tenant)
);
end;
