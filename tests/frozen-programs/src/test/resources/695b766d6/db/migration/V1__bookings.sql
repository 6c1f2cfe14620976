create table booking (payee varchar(40) not null, cents bigint not null);
