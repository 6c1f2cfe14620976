create table if not exists trip (id varchar(40) primary key, state varchar(10) not null, reason varchar(800));
