package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;

/**
 * Where an application's keys are; fixed at its first start.
 *
 * @param id 8 hexadecimal digits that tell it from an application of this name that was reset
 * @param homes names of brokers, which have the partitions in turns
 * @param complete true once all of them have known it: one that does not has lost something
 */
public record Layout(String id, List<String> homes, int partitions, boolean complete) {
  /** Of every application that this release starts. */
  public static final int PARTITIONS = 32;

  static final int MOST_PARTITIONS = 256;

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
    return new Layout(in.text(), in.texts(), in.between(1, MOST_PARTITIONS), in.flag());
  }
}
