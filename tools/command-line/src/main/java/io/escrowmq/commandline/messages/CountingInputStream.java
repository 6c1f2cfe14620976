package io.escrowmq.commandline.messages;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** Counts the bytes of an input, and runs an action before a read that would have to wait. */
final class CountingInputStream extends FilterInputStream {

  private final Runnable beforeWaiting;
  private long count;

  CountingInputStream(InputStream in, Runnable beforeWaiting) {
    super(in);
    this.beforeWaiting = beforeWaiting;
  }

  long count() {
    return count;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    if (in.available() == 0) {
      beforeWaiting.run();
    }
    int read = in.read(into, offset, length);
    count += Math.max(0, read);
    return read;
  }
}
