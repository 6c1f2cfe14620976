package io.escrowmq.broker.layouts;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.cluster.TopicLayout;

/** Encodes a layout as a part of a row ({@code docs/internals/formats/layouts.md}). Stateless. */
public final class LayoutCodec {

  private LayoutCodec() {}

  public static void write(TopicLayout layout, ByteWriter out) {
    out.int32(layout.version());
    out.list32(layout.queues(), (queues, to) -> to.int32(queues));
    out.list32(layout.earlier(), LayoutCodec::write);
  }

  public static TopicLayout read(ByteReader in) {
    return new TopicLayout(in.int32(), in.list32(ByteReader::int32), in.list32(LayoutCodec::read));
  }
}
