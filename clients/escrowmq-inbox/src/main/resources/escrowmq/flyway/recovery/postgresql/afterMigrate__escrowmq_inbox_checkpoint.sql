-- The positions to which listeners return if this database goes back in time.
-- Flyway runs this script at every start.
do $$ begin
-- Instances may start at the same time.
perform pg_advisory_xact_lock(hashtext('escrowmq tables'));
if to_regclass(format('%I.escrow_inbox_checkpoint', current_schema())) is null then
create table if not exists escrow_inbox_checkpoint (
  consumer_group    varchar(255) collate "C" not null,
  broker_name       varchar(255) collate "C" not null,
  tenant            varchar(255) collate "C" not null,
  epoch             bigint not null,
  sequence_no       bigint not null,
  checkpoint_id     bigint not null,
  positions         bytea not null,
  message_key       varchar(255) null,
  primary key (consumer_group, broker_name, tenant)
);
end if;
end $$;
