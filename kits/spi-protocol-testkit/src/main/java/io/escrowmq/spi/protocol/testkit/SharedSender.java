package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Shares one client among several threads by serializing their calls.
 */
final class SharedSender implements Sender {

  private final Sender client;
  private final ReentrantLock turn = new ReentrantLock(true);

  SharedSender(Sender client) {
    this.client = client;
  }

  private void inTurn(Refusal.Call call) throws Exception {
    turn.lock();
    try {
      call.make();
    } finally {
      turn.unlock();
    }
  }

  @Override
  public void send(PlainMessage message) throws Exception {
    inTurn(() -> client.send(message));
  }

  @Override
  public void sendBatch(List<PlainMessage> messages) throws Exception {
    inTurn(() -> client.sendBatch(messages));
  }

  @Override
  public HeldMessage hold(PlainMessage message) throws Exception {
    turn.lock();
    try {
      HeldMessage held = client.hold(message);
      return new HeldMessage() {
        @Override
        public void commit() throws Exception {
          inTurn(held::commit);
        }

        @Override
        public void rollback() throws Exception {
          inTurn(held::rollback);
        }
      };
    } finally {
      turn.unlock();
    }
  }

  @Override
  public void close() throws Exception {
    client.close();
  }
}
