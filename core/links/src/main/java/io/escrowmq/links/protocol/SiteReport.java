package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.links.LinkStatus.Direction;
import io.escrowmq.spi.protocol.links.LinkStatus.Problem;
import io.escrowmq.spi.protocol.links.LinkStatus.ProblemKind;
import io.escrowmq.spi.protocol.links.LinkStatus.QueueStatus;
import io.escrowmq.spi.protocol.links.LinkStatus.ServerInfo;
import io.escrowmq.spi.storage.QueueId;
import java.util.Comparator;
import java.util.List;

/**
 * One broker's view of a link. The connecting site sends its report, and gets the other broker's
 * report in response.
 *
 * @param queues the queues that have a backlog or a problem, with inbound and outbound as seen from
 *     the reporting broker
 * @param commands operators' decisions for the connecting site; ignored in a request
 */
public record SiteReport(
    String site,
    String broker,
    ServerInfo server,
    List<QueueStatus> queues,
    List<Problem> problems,
    List<RepairCommand> commands) {

  public static final int MAX_PROBLEMS = 20;
  public static final int MAX_COMMANDS = 100;

  /** The limit for an encoded report, before compression. */
  public static final int MAX_BYTES = 256 << 10;

  /** A decision about queues that are stopped at the connecting site. */
  public sealed interface RepairCommand {}

  /** Skips a message, if that message still stops its queue. */
  public record Skip(QueueId source, long offset) implements RepairCommand {}

  /**
   * Resumes diverged queues at the first message that the source stored at or after {@code fromMs}.
   */
  public record Resume(long fromMs) implements RepairCommand {}

  /** Returns the age of the oldest message that the reporting broker has yet to pass on. */
  public long oldestOutboundAgeMs() {
    return queues.stream()
        .filter(it -> it.direction() == Direction.OUTBOUND)
        .mapToLong(QueueStatus::oldestAgeMs)
        .reduce(0, Math::max);
  }

  public SiteReport withCommands(List<RepairCommand> pending) {
    return new SiteReport(site, broker, server, queues, problems, pending);
  }

  public void write(ByteWriter out) {
    out.text(site)
        .text(broker)
        .text(server.version())
        .number(server.usedBytes())
        .number(server.freeBytes())
        .list(queues, SiteReport::writeQueue)
        .list(
            problems,
            (it, to) ->
                to.number(LinkCodec.indexOf(it.kind(), ProblemKind.values()))
                    .text(LinkLimits.printable(it.text())))
        .list(commands, SiteReport::writeCommand);
  }

  public static SiteReport read(ByteReader in) {
    if (in.remaining() > MAX_BYTES) {
      throw in.malformed("a report exceeds " + MAX_BYTES + " bytes");
    }
    return new SiteReport(
        LinkCodec.name(in),
        LinkCodec.name(in),
        new ServerInfo(LinkCodec.text(in), in.number(), in.number()),
        LinkCodec.list(in, LinkLimits.MAX_QUEUES, SiteReport::readQueue),
        LinkCodec.list(
            in,
            MAX_PROBLEMS,
            it -> new Problem(LinkCodec.oneOf(it, ProblemKind.values()), LinkCodec.text(it))),
        LinkCodec.list(in, MAX_COMMANDS, SiteReport::readCommand));
  }

  /** Selects the queues to report within the limits, stopped queues first. */
  public static List<QueueStatus> selectQueues(List<QueueStatus> all) {
    List<QueueStatus> notable =
        all.stream()
            .filter(it -> it.waiting() > 0 || it.missed() > 0 || !it.stopReason().isEmpty())
            .sorted(Comparator.comparing(it -> it.stopReason().isEmpty()))
            .limit(LinkLimits.MAX_QUEUES)
            .toList();
    ByteWriter encoded = new ByteWriter();
    int count = 0;
    while (count < notable.size() && encoded.size() < MAX_BYTES / 2) {
      writeQueue(notable.get(count++), encoded);
    }
    return notable.subList(0, count);
  }

  private static void writeQueue(QueueStatus queue, ByteWriter out) {
    out.flag(queue.direction() == Direction.OUTBOUND).text(queue.sourceBroker());
    LinkCodec.write(queue.source(), out)
        .number(queue.position())
        .number(queue.waiting())
        .number(queue.oldestAgeMs())
        .number(queue.missed())
        .text(queue.stopReason())
        .flag(queue.skippable());
  }

  private static QueueStatus readQueue(ByteReader in) {
    return new QueueStatus(
        in.flag() ? Direction.OUTBOUND : Direction.INBOUND,
        LinkCodec.name(in),
        LinkCodec.queue(in),
        LinkCodec.offset(in),
        LinkCodec.offset(in),
        LinkCodec.offset(in),
        in.number(),
        LinkCodec.text(in),
        in.flag());
  }

  private static void writeCommand(RepairCommand command, ByteWriter out) {
    switch (command) {
      case Skip skip -> LinkCodec.write(skip.source(), out.flag(false)).number(skip.offset());
      case Resume resume -> out.flag(true).number(resume.fromMs());
    }
  }

  private static RepairCommand readCommand(ByteReader in) {
    return in.flag()
        ? new Resume(in.number())
        : new Skip(LinkCodec.queue(in), LinkCodec.offset(in));
  }
}
