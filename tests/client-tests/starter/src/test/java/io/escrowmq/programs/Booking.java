package io.escrowmq.programs;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.PostPersist;
import jakarta.persistence.Transient;

/** The business row of one message. */
@Entity(name = "booking")
class Booking {

  static final String DDL =
      "create table booking (id varchar(60) primary key, account varchar(60), version int)";

  @Id String id;

  /** The message's ordering key. */
  String account;

  /** The version of the locked ledger, which increases in commit order. */
  int version;

  @Transient int ledger;
  @Transient Runnable onFlush = () -> {};

  protected Booking() {}

  Booking(String id, String account) {
    this.id = id;
    this.account = account;
  }

  @PostPersist
  void flushed() {
    onFlush.run();
  }
}
