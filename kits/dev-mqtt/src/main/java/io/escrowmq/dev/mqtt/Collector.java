package io.escrowmq.dev.mqtt;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Subscribes once, and records every message as an application would receive it.
 */
public final class Collector extends Persistent {

  private final String filter;
  private final int qos;
  private final Set<Integer> held = new HashSet<>();
  private final Map<String, List<Integer>> numbers = new HashMap<>();
  private volatile boolean subscribed;

  /**
   * Creates a subscriber for the messages of a {@link Meter}.
   */
  public Collector(Supplier<InetSocketAddress> servers, Greeting greeting, String filter, int qos) {
    super(servers, greeting);
    this.filter = filter;
    this.qos = qos;
  }

  @Override
  void use(Device device) {
    if (!subscribed) {
      Frame answer = device.subscribe(filter, qos);
      if (answer.code() != qos) {
        throw new IllegalStateException("the subscriber received an unexpected SUBACK: " + answer);
      }
      subscribed = true;
    }
    for (Frame frame = device.next(); frame.type() != Frame.DISCONNECT; frame = device.next()) {
      if (frame.type() == Frame.PUBREL) {
        held.remove(frame.id());
        device.say(Frame.PUBCOMP, frame.id());
      } else {
        if (frame.qos() < 2 || held.add(frame.id())) {
          note(frame);
        }
        device.say(frame.qos() == 1 ? Frame.PUBACK : Frame.PUBREC, frame.id());
      }
    }
  }

  private synchronized void note(Frame message) {
    numbers
        .computeIfAbsent(message.path(), _ -> new ArrayList<>())
        .add(Integer.valueOf(message.text()));
  }

  /**
   * Starts with a session that already has the subscription.
   */
  public void resume() {
    subscribed = true;
    start();
  }

  public boolean isSubscribed() {
    return subscribed;
  }

  /**
   * Returns the numbers received on a path, in order of arrival.
   */
  public synchronized List<Integer> numbers(String path) {
    return List.copyOf(numbers.getOrDefault(path, List.of()));
  }

  /**
   * Whether this number was received on a path.
   */
  public synchronized boolean has(String path, int number) {
    return numbers.getOrDefault(path, List.of()).contains(number);
  }
}
