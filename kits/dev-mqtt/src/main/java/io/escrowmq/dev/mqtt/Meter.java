package io.escrowmq.dev.mqtt;

import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Publishes 0, 1, 2 and so on to one path, with several messages in flight, and retransmits as the standard requires.
 */
public final class Meter extends Persistent {

  private static final int WINDOW = 8;

  /**
   * The number of packet identifiers. Small, so that identifiers are reused constantly.
   */
  private static final int IDS = 12;

  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final String path;
  private final int flags;
  private final Map<Integer, Integer> unfinished = new LinkedHashMap<>();
  private final Set<Integer> released = new HashSet<>();
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final AtomicInteger sent = new AtomicInteger();
  private volatile int most = Integer.MAX_VALUE;
  private volatile int fastUntil = Integer.MAX_VALUE;
  private int lastId;

  /**
   * Creates a publisher whose messages are all retained.
   */
  public Meter(Supplier<InetSocketAddress> servers, Greeting greeting, String path, int qos) {
    super(servers, greeting);
    this.path = path;
    this.flags = qos << 1 | 1;
  }

  @Override
  void use(Device device) {
    unfinished.forEach((id, number) -> {
      if (released.contains(id)) {
        device.say(Frame.PUBREL, id);
      } else {
        device.send(device.message(flags | 8, id, path, number.toString()));
      }
    });
    while (true) {
      fill(device);
      Frame answer = device.next();
      if (answer.type() == Frame.DISCONNECT) {
        return;
      }
      heard(device, answer);
    }
  }

  private void fill(Device device) {
    while (unfinished.size() < WINDOW && sent.get() < most) {
      if (sent.get() >= fastUntil) {
        LockSupport.parkNanos(SLOW_NANOS);
      }
      do {
        lastId = lastId % IDS + 1;
      } while (unfinished.containsKey(lastId));
      int number = sent.getAndIncrement();
      unfinished.put(lastId, number);
      device.send(device.message(flags, lastId, path, Integer.toString(number)));
    }
  }

  private void heard(Device device, Frame answer) {
    if (answer.code() != 0 || !unfinished.containsKey(answer.id())) {
      throw new IllegalStateException("the publisher received an unexpected packet: " + answer);
    }
    if (answer.type() == Frame.PUBREC) {
      released.add(answer.id());
      device.say(Frame.PUBREL, answer.id());
    } else {
      unfinished.remove(answer.id());
      released.remove(answer.id());
      acknowledged.incrementAndGet();
    }
  }

  /**
   * Returns the number of fully acknowledged messages.
   */
  public int acknowledged() {
    return acknowledged.get();
  }

  /**
   * Sends this many more messages at full speed, then ten per second.
   */
  public void hurryFor(int messages) {
    fastUntil = sent.get() + messages;
  }

  /**
   * Stops after a few more messages, and returns the total that will have been sent.
   */
  public int finish() {
    // The limit must include the messages that the publishing thread may be sending right now.
    most = sent.get() + WINDOW + 1;
    return most;
  }
}
