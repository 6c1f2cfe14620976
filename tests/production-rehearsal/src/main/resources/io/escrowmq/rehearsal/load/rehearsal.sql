-- Every customer's transaction locks this row, so none is in progress once the branch has closed.
create table branch (is_open boolean not null);
insert into branch values (false);

-- Without a key, so that a repeated step shows as a second row.
create table saga_event (
  id   varchar(36) not null,
  kind varchar(20) not null
);
