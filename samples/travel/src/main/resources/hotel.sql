create table if not exists hotel (city varchar(20) primary key, rooms int not null, free int not null, cents bigint not null);
insert into hotel select * from (values ('Oslo', 100000, 100000, 12000), ('Bergen', 5, 5, 9000)) where not exists (select 1 from hotel);
