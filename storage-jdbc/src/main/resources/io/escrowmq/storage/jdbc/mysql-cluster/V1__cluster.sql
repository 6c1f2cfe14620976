-- EscrowMQ, tables that the servers of one database share, version 1. Times are milliseconds since the epoch.
-- The script may be repeated: what is there stays.

-- Who may open a shard. The shard itself is a database of its own; its name is in schema_name.
create table if not exists mq_lease (
  shard       integer      not null primary key,
  schema_name varchar(63)  not null,
  server      varchar(255) not null,
  epoch       bigint       not null,
  address     varchar(255) not null,
  until_ms    bigint       not null
) engine = InnoDB row_format = dynamic default charset = utf8mb4 collate = utf8mb4_0900_bin;

-- The servers that are there.
create table if not exists mq_server (
  server       varchar(255) not null primary key,
  address      varchar(255) not null,
  http_address varchar(255) not null,
  takes_shards boolean      not null,
  until_ms     bigint       not null
) engine = InnoDB row_format = dynamic default charset = utf8mb4 collate = utf8mb4_0900_bin;

-- What these tables are; a server compares it with what it knows. Comes last: until this row is there, there are none.
create table if not exists mq_cluster (
  version integer not null primary key
) engine = InnoDB row_format = dynamic default charset = utf8mb4 collate = utf8mb4_0900_bin;
insert ignore into mq_cluster values (1);
