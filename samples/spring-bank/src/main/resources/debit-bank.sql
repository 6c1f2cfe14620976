create table if not exists account (
  owner varchar(20) not null primary key,
  cents bigint      not null check (cents >= 0)
);

create table if not exists transfer (
  id    varchar(36) not null primary key,
  owner varchar(20) not null references account,
  cents bigint      not null check (cents > 0)
);

insert into account (owner, cents)
select owner, 250000000
from (select 'Anna' as owner union select 'Ben' union select 'Clara' union select 'David') as customer
where not exists (select 1 from account);
