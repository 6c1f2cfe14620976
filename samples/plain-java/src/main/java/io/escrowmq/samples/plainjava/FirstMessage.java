package io.escrowmq.samples.plainjava;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** The first example of the light client's manual: {@code java FirstMessage 127.0.0.1:9876}. */
public final class FirstMessage {

  private FirstMessage() {}

  /** Sends a message, and prints it when it is received. */
  public static void main(String[] arguments) throws InterruptedException {
    String servers = arguments.length == 0 ? "127.0.0.1:9876" : arguments[0];
    System.out.println(sendAndReceive(servers));
  }

  static String sendAndReceive(String servers) throws InterruptedException {
    BlockingQueue<String> orders = new LinkedBlockingQueue<>();
    try (EscrowClient client = EscrowClient.at(servers).start()) {
      client.send(Outgoing.to("orders", "one coffee"));
      client.listen(Listening.to("orders", "kitchen"), order -> orders.add(order.text()));
      return orders.take();
    }
  }
}
