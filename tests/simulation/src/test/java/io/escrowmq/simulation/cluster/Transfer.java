package io.escrowmq.simulation.cluster;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.testkit.SampleMessages;

/** A transfer, whose text is the body of its messages. The numbers give each account's order. */
record Transfer(int number, String account) {
  static Transfer parse(String text) {
    int slash = text.indexOf('/');
    return new Transfer(Integer.parseInt(text.substring(1, slash)), text.substring(slash + 1));
  }

  static Transfer of(Message message) {
    return parse(SampleMessages.textOf(message));
  }

  @Override
  public String toString() {
    return "#" + number + "/" + account;
  }
}
