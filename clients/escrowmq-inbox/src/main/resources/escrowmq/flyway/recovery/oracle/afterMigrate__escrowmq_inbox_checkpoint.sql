-- The positions to which listeners return if this database goes back in time.
-- Flyway runs this script at every start.
declare
  existing number;
begin
select count(*) into existing from all_tables
  where owner = sys_context('userenv', 'current_schema') and table_name = 'ESCROW_INBOX_CHECKPOINT';
if existing = 0 then
execute immediate 'create table escrow_inbox_checkpoint (
  consumer_group    varchar2(255 char) not null,
  broker_name       varchar2(255 char) not null,
  tenant            varchar2(255 char) not null,
  epoch             number(19) not null,
  sequence_no       number(19) not null,
  checkpoint_id     number(19) not null,
  positions         blob null,
  message_key       varchar2(255 char) null,
  primary key (consumer_group, broker_name, tenant)
)';
end if;
end;
/
