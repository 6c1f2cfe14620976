package io.escrowmq.openmessaging.kit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openmessaging.api.serialization.Deserializer;
import io.openmessaging.api.serialization.Serializer;

/** An application's own format: an order as a line of text. */
public final class TextTable {

  private TextTable() {}

  /** The application's payload type. */
  public record Order(String customer, int price) {}

  /** Serializes orders. */
  public static final class Writer implements Serializer<Order> {

    @Override
    public byte[] serialize(String topic, Order order) {
      return (order.customer() + ";" + order.price()).getBytes(UTF_8);
    }

    @Override
    public void close() {
      // Nothing is open.
    }
  }

  /** Deserializes orders. */
  public static final class Reader implements Deserializer<Order> {

    @Override
    public Order deserialize(String topic, byte[] data) {
      String[] columns = new String(data, UTF_8).split(";", -1);
      return new Order(columns[0], Integer.parseInt(columns[1]));
    }

    @Override
    public void close() {
      // Nothing is open.
    }
  }
}
