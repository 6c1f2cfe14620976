package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;

/** Asks a receiver which of these messages it has already received from the requesting site. */
public record FindRequest(String sourceBroker, List<Entry> entries) {

  /** A message as the source has it. Of the target's queue, only the topic counts. */
  public record Entry(LinkPosition.Target target, MessageIdentity identity) {

    void write(ByteWriter out) {
      target.write(out);
      identity.write(out);
    }

    static Entry read(ByteReader in) {
      return new Entry(LinkPosition.Target.read(in), MessageIdentity.read(in));
    }
  }

  /** The indexes of the entries that the receiver has. */
  public record Response(List<Integer> found) {

    public static final Response NONE = new Response(List.of());

    public void write(ByteWriter out) {
      out.list(found, (index, to) -> to.number(index));
    }

    public static Response read(ByteReader in) {
      return new Response(LinkCodec.list(in, LinkLimits.MAX_BATCH_MESSAGES, ByteReader::count));
    }
  }

  public void write(ByteWriter out) {
    out.text(sourceBroker).list(entries, Entry::write);
  }

  public static FindRequest read(ByteReader in) {
    return new FindRequest(
        LinkCodec.name(in), LinkCodec.list(in, LinkLimits.MAX_BATCH_MESSAGES, Entry::read));
  }
}
