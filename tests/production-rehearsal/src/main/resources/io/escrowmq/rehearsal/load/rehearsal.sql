-- Every customer's transaction locks this row, so none is in progress once the branch has closed.
create table branch (is_open boolean not null, starts_sagas boolean not null);
insert into branch values (false, true);

-- The standing orders, in the order of their arrival.
create table booking (
  arrival bigint      not null,
  id      varchar(36) not null,
  owner   varchar(20) not null,
  cents   bigint      not null
);

-- Without a key, so that a repeated step shows as a second row.
create table saga_event (
  id   varchar(36) not null,
  kind varchar(20) not null
);
