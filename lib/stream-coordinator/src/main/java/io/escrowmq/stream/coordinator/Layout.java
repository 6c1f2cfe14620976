package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;

/**
 * The assignment of a stream application's key partitions to brokers, fixed at the application's
 * first start.
 *
 * @param id 8 hexadecimal digits that distinguish the application from an earlier application of
 *     the same name that was reset
 * @param homes the names of the brokers, to which partitions are assigned round-robin
 * @param complete true once all those brokers have stored the layout; a broker that lacks the
 *     layout afterwards has lost data
 */
public record Layout(String id, List<String> homes, int partitions, boolean complete) {
  /** The partition count of every application that this release starts. */
  public static final int PARTITIONS = 32;

  static final int MAX_PARTITIONS = 256;

  public String homeOf(int partition) {
    return homes.get(partition % homes.size());
  }

  public Layout completed() {
    return new Layout(id, homes, partitions, true);
  }

  void write(ByteWriter out) {
    out.text(id).texts(homes).number(partitions).flag(complete);
  }

  static Layout read(ByteReader in) {
    return new Layout(in.text(), in.texts(), in.between(1, MAX_PARTITIONS), in.flag());
  }
}
