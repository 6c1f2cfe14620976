-- For PostgreSQL, MySQL and MariaDB.
create table account (
  owner varchar(20) not null primary key,
  cents bigint      not null
);

-- The id is not unique: only the inbox and the saga fence prevent a repeated entry.
create table entry (
  seq   serial      primary key,
  id    varchar(64) not null,
  kind  varchar(6)  not null check (kind in ('debit', 'credit', 'do', 'undo')),
  owner varchar(20) not null,
  cents bigint      not null
);

create table outcome (
  id       varchar(64) not null,
  complete boolean     not null
);

insert into account (owner, cents)
values ('Anna', 1000000), ('Ben', 1000000), ('Clara', 1000000), ('David', 1000000);
