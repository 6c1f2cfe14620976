package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/** Shares one client among several threads by serializing their calls. */
final class SharedSender implements Sender {

  private final Sender client;
  private final ReentrantLock lock = new ReentrantLock(true);

  SharedSender(Sender client) {
    this.client = client;
  }

  private void withLock(RejectedCall.Call call) throws Exception {
    lock.lock();
    try {
      call.make();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void send(PlainMessage message) throws Exception {
    withLock(() -> client.send(message));
  }

  @Override
  public void sendBatch(List<PlainMessage> messages) throws Exception {
    withLock(() -> client.sendBatch(messages));
  }

  @Override
  public HeldMessage hold(PlainMessage message) throws Exception {
    lock.lock();
    try {
      HeldMessage held = client.hold(message);
      return new HeldMessage() {
        @Override
        public void commit() throws Exception {
          withLock(held::commit);
        }

        @Override
        public void rollback() throws Exception {
          withLock(held::rollback);
        }
      };
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() throws Exception {
    client.close();
  }
}
