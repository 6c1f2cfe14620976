create table if not exists account (
  owner varchar(20) not null primary key,
  cents bigint      not null
);

-- Without a key: nothing but the inbox keeps a transfer from being here twice.
create table if not exists transfer (
  id    varchar(36) not null,
  owner varchar(20) not null references account,
  cents bigint      not null
);

insert into account (owner, cents)
select owner, 0
from (select 'Emma' as owner union select 'Felix' union select 'Greta' union select 'Hugo') as customer
where not exists (select 1 from account);
