-- The positions to which listeners return if this database goes back in time.
-- Flyway runs this script at every start.
create table if not exists escrow_inbox_checkpoint (
  consumer_group    varbinary(1020) not null,
  broker_name       varbinary(1020) not null,
  tenant            varbinary(1020) not null,
  epoch             bigint not null,
  sequence_no       bigint not null,
  checkpoint_id     bigint not null,
  positions         longblob not null,
  message_key       varbinary(1020) null,
  primary key (consumer_group, broker_name, tenant)
) engine = InnoDB default character set utf8mb4 collate utf8mb4_bin;
