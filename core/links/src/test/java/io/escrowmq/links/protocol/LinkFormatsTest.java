package io.escrowmq.links.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/**
 * The bytes that {@code docs/internals/formats/links.md} specifies. Stores and other releases
 * depend on them.
 */
final class LinkFormatsTest {

  private static final QueueId QUEUE = new QueueId("t", 1);
  private static final MessageFingerprint LAST = new MessageFingerprint(4, 0x01020304);
  private static final LinkPosition.Target TARGET =
      new LinkPosition.Target(new QueueId("u", 2), "p");
  private static final List<Incarnation> INCARNATIONS = List.of(new Incarnation(1, 2, 3));

  private static <T> void assertFormat(
      T value, BiConsumer<T, ByteWriter> writer, Function<ByteReader, T> reader, String hex) {
    byte[] golden = HexFormat.of().parseHex(hex.replace(" ", ""));
    ByteWriter out = new ByteWriter();
    writer.accept(value, out);
    assertThat(out.toArray()).isEqualTo(golden);
    assertThat(reader.apply(new ByteReader(golden))).isEqualTo(value);
  }

  @Test
  void rows() {
    assertFormat(
        new LinkPosition(QUEUE, TARGET, 5, LAST, LinkPosition.State.REFUSED, "r", 6, 7, 8),
        LinkPosition::write,
        LinkPosition::read,
        "027402 027504 0270 0a 0801020304 04 0272 0c 0e 10");
    assertFormat(
        new SourceHistory(INCARNATIONS, List.of(9L), 4, OptionalLong.empty()),
        SourceHistory::write,
        SourceHistory::read,
        "02 02 0000000000000002 06 02 0000000000000009 08");
    assertFormat(
        new SourceHistory(INCARNATIONS, List.of(9L), 4, OptionalLong.of(5)),
        SourceHistory::write,
        SourceHistory::read,
        "02 02 0000000000000002 06 02 0000000000000009 08 0a");
  }

  @Test
  void report() {
    assertFormat(
        new SiteReport(
            "s",
            "b",
            new LinkStatus.ServerInfo("v", 1, -1),
            List.of(
                new LinkStatus.QueueStatus(
                    LinkStatus.Direction.OUTBOUND, "b", QUEUE, 1, 2, 3, 4, "r", true)),
            List.of(new LinkStatus.Problem(LinkStatus.ProblemKind.SITE_TWICE, "p")),
            List.of(new SiteReport.Skip(QUEUE, 1), new SiteReport.Resume(2))),
        SiteReport::write,
        SiteReport::read,
        "0273 0262 0276 02 01 02 02 0262 027402 02040608 0272 02 02 08 0270 04 00 027402 02 02 04");
  }

  @Test
  void requests() {
    SourceDescription source =
        new SourceDescription(
            INCARNATIONS,
            List.of(
                new SourceDescription.SourceQueue(
                    QUEUE, new QueueBounds(1, 2), -1, SourceDescription.Comparison.UNAVAILABLE, 1)),
            Map.of("u", "r"),
            Map.of());
    assertFormat(
        new OpenRequest("b", 7, source, Map.of(QUEUE, TARGET)),
        OpenRequest::write,
        OpenRequest::read,
        "0262 0000000000000007 02 02 0000000000000002 06 02 027402 0204010402 02 0275 0272 02 027402 027504 0270");
    assertFormat(
        new ReadRequest(
            2,
            List.of(
                new ReadRequest.TopicCursors(
                    "t", "f", 2, List.of(new ReadRequest.Cursor(1, 5, true)))),
            1,
            2,
            3),
        ReadRequest::write,
        ReadRequest::read,
        "0000000000000002 02 0274 0266 04 02 020a02 020406");
    assertFormat(
        new StoreRequest(
            "b",
            7,
            new LinkBatch(
                List.of(new LinkBatch.QueuePart(QUEUE, 1, 5, 2, LAST, List.of(), "")), true)),
        StoreRequest::write,
        StoreRequest::read,
        "0262 0000000000000007 02 027402 020a04 0801020304 00 00 02");
    assertThat(LinkCodec.encode(new PositionsRequest("b", List.of("t"))::write))
        .asHexString()
        .isEqualTo("020A000262020274");
  }

  @Test
  void optionalFields() {
    SourceDescription source =
        new SourceDescription(
            INCARNATIONS, List.of(), Map.of(), Map.of(QUEUE, new ForkMessage("k", 9)));
    assertFormat(
        source,
        SourceDescription::write,
        SourceDescription::read,
        "02 02 0000000000000002 06 00 00 02 027402 026b 00000009");
    assertFormat(
        new OpenRequest("b", 7, source, Map.of()),
        OpenRequest::write,
        OpenRequest::read,
        "0262 0000000000000007 02 02 0000000000000002 06 00 00 00 02 027402 026b 00000009");
    assertFormat(
        new DescribeRequest(List.of("t"), List.of(), List.of(), Map.of("t", "f")),
        DescribeRequest::write,
        DescribeRequest::read,
        "02 0274 00 00 02 0274 0266");
    assertFormat(
        new LinkBatch(List.of(), false, Map.of(QUEUE, 3L)),
        LinkBatch::write,
        LinkBatch::read,
        "00 00 02 027402 06");
  }

  @Test
  void repeats() {
    assertFormat(
        new LinkBatch(List.of(), false, Map.of(), List.of(new LinkBatch.Repeat(QUEUE, 3, true))),
        LinkBatch::write,
        LinkBatch::read,
        "00 00 00 02 027402 06 02");
    var identity = new MessageIdentity("other\u0001x\u0002TAGS\u0001a\u0002", 7);
    assertFormat(
        new FindRequest(
            "b", List.of(new FindRequest.Entry(new LinkPosition.Target(QUEUE, "p"), identity))),
        FindRequest::write,
        FindRequest::read,
        "0262 02 027402 0270 0e54414753016102 0000000000000007");
    assertFormat(
        new FindRequest.Response(List.of(0, 2)),
        FindRequest.Response::write,
        FindRequest.Response::read,
        "04 00 04");
  }

  @Test
  void compactedTopics() {
    assertFormat(
        new SourceDescription(
            INCARNATIONS,
            List.of(),
            Map.of(),
            Map.of(),
            Map.of("t", Map.of("k", "f")),
            Map.of(QUEUE, 3L)),
        SourceDescription::write,
        SourceDescription::read,
        "02 02 0000000000000002 06 00 00 00 02 0274 02 026b 0266 02 027402 06");
    assertFormat(
        new PositionsRequest.Response(7, List.of(), List.of(), Map.of(), List.of("t")),
        PositionsRequest.Response::write,
        PositionsRequest.Response::read,
        "0000000000000007 00 00 00 02 0274");
  }
}
