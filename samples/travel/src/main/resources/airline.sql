create table if not exists flight (id varchar(10) primary key, seats int not null, free int not null, cents bigint not null);
insert into flight select * from (values ('EM7', 100000, 100000, 19900), ('EM9', 3, 3, 9900)) where not exists (select 1 from flight);
