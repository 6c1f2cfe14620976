create table if not exists card (id varchar(20) primary key, credit bigint not null, spent bigint not null);
insert into card select * from (values ('gold', 10000000000, 0), ('student', 100000, 0)) where not exists (select 1 from card);
