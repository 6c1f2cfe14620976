package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.MessageSender;
import java.time.Duration;

/** Sends one message at a time, and waits for each acknowledgement. */
record LoneSenderLoad(MessageSender sender) implements SendLoad {

  @Override
  public long run(Duration length, long maxMessages) throws Exception {
    long deadline = System.nanoTime() + length.toNanos();
    long sent = 0;
    do {
      sender.sendAndWait();
      sent++;
    } while (sent < maxMessages && System.nanoTime() - deadline < 0);
    return sent;
  }

  @Override
  public void close() {
    sender.close();
  }
}
