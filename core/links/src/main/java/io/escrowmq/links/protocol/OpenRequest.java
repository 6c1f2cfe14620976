package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.QueueId;
import java.util.Map;
import java.util.TreeMap;

/**
 * Starts a session at a receiver.
 *
 * @param targets the target of each source queue that is copied to this receiver
 */
public record OpenRequest(
    String sourceBroker,
    long sessionId,
    SourceDescription source,
    Map<QueueId, LinkPosition.Target> targets) {

  public void write(ByteWriter out) {
    source.writeRequired(out.text(sourceBroker).int64(sessionId));
    out.list(targets.entrySet(), (it, to) -> it.getValue().write(LinkCodec.write(it.getKey(), to)));
    source.writeOptional(out);
  }

  public static OpenRequest read(ByteReader in) {
    String sourceBroker = LinkCodec.name(in);
    long sessionId = in.int64();
    SourceDescription source = SourceDescription.readRequired(in);
    Map<QueueId, LinkPosition.Target> targets =
        LinkCodec.readMap(in, new TreeMap<>(), LinkCodec::queue, LinkPosition.Target::read);
    return new OpenRequest(sourceBroker, sessionId, source.withOptional(in), targets);
  }
}
