-- The positions to which listeners return if this database goes back in time.
-- Flyway runs this script at every start.
create table if not exists escrow_inbox_checkpoint (
  consumer_group    varchar(255) not null,
  broker_name       varchar(255) not null,
  tenant            varchar(255) not null,
  epoch             bigint not null,
  sequence_no       bigint not null,
  checkpoint_id     bigint not null,
  positions         varbinary not null,
  message_key       varchar(255) null,
  primary key (consumer_group, broker_name, tenant)
);
