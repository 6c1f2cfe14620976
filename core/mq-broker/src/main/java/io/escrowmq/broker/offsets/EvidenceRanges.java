package io.escrowmq.broker.offsets;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The {@link RangeEvidence} of one group for all offsets of one queue. The last range has no end,
 * so that a consumer's progress changes nothing. Immutable.
 *
 * @param starts each range by its first offset; lower offsets are unread
 */
record EvidenceRanges(NavigableMap<Long, RangeEvidence> starts) {

  static final EvidenceRanges EMPTY = new EvidenceRanges(Collections.emptyNavigableMap());
  static final int MAX_RANGES = 4_096;
  static final int MAX_ROW_BYTES = 64 * 1024;
  private static final int VERSION = 1;
  private static final int UNREAD = 0;
  private static final int READ = 1;
  private static final int SKIPPED = 2;
  private static final int BEFORE_START = 3;

  boolean isEmpty() {
    return starts.isEmpty();
  }

  RangeEvidence at(long offset) {
    Map.Entry<Long, RangeEvidence> range = starts.floorEntry(offset);
    return range == null ? new RangeEvidence.Unread() : range.getValue();
  }

  /** Whether the whole range has this evidence. */
  boolean has(OffsetRange range, RangeEvidence evidence) {
    Long next = starts.higherKey(range.from());
    return (next == null || next >= range.to()) && at(range.from()).equals(evidence);
  }

  /** Records a read. A read that reaches the last range also applies to all higher offsets. */
  EvidenceRanges withRead(OffsetRange range, RangeEvidence.Read read) {
    long to = starts.ceilingKey(range.to()) == null ? Long.MAX_VALUE : range.to();
    return with(List.of(new OffsetRange(range.from(), to)), read);
  }

  /** Replaces the evidence of the ranges. Beyond the limits, the lowest ranges become unread. */
  EvidenceRanges with(Collection<OffsetRange> ranges, RangeEvidence evidence) {
    EvidenceRanges copy = new EvidenceRanges(new TreeMap<>(starts));
    ranges.stream().filter(it -> it.from() < it.to()).forEach(it -> copy.set(it, evidence));
    while (copy.starts.size() > MAX_RANGES || copy.encode().length > MAX_ROW_BYTES) {
      for (int excess = Math.ceilDiv(copy.starts.size(), 8); excess > 0; excess--) {
        copy.starts.pollFirstEntry();
      }
    }
    return copy;
  }

  private void set(OffsetRange range, RangeEvidence evidence) {
    RangeEvidence following = at(range.to());
    starts.subMap(range.from(), true, range.to(), true).clear();
    if (!at(range.from()).equals(evidence)) {
      starts.put(range.from(), evidence);
    }
    if (range.to() != Long.MAX_VALUE && !following.equals(evidence)) {
      starts.put(range.to(), following);
    }
  }

  /** Drops the ranges that end at or before the offset. */
  EvidenceRanges from(long offset) {
    Long first = starts.floorKey(offset);
    return first == null ? this : new EvidenceRanges(new TreeMap<>(starts.tailMap(first, true)));
  }

  byte[] encode() {
    Map<RangeEvidence, Integer> indexes = new LinkedHashMap<>();
    ByteWriter ranges =
        new ByteWriter()
            .list(
                starts.entrySet(),
                (range, out) ->
                    out.number(range.getKey())
                        .number(indexes.computeIfAbsent(range.getValue(), _ -> indexes.size())));
    return new ByteWriter()
        .int8(VERSION)
        .list(indexes.keySet(), EvidenceRanges::write)
        .raw(ranges.toArray())
        .toArray();
  }

  private static void write(RangeEvidence evidence, ByteWriter out) {
    switch (evidence) {
      case RangeEvidence.Unread _ -> out.int8(UNREAD);
      case RangeEvidence.BeforeStart _ -> out.int8(BEFORE_START);
      case RangeEvidence.Read it -> out.int8(READ).text(it.expressionType()).text(it.expression());
      case RangeEvidence.Skipped it ->
          out.int8(SKIPPED).text(it.operator()).int64(it.atMs()).text(it.reason());
    }
  }

  static EvidenceRanges decode(byte[] row) {
    ByteReader in = ByteReader.ofRow("the history of a group's offset", row, VERSION);
    List<RangeEvidence> values = in.list(EvidenceRanges::read);
    NavigableMap<Long, RangeEvidence> starts = new TreeMap<>();
    in.list(it -> Map.entry(it.number(), values.get(it.between(0, values.size() - 1))))
        .forEach(it -> starts.put(it.getKey(), it.getValue()));
    return new EvidenceRanges(starts);
  }

  private static RangeEvidence read(ByteReader in) {
    return switch (in.uint8()) {
      case UNREAD -> new RangeEvidence.Unread();
      case BEFORE_START -> new RangeEvidence.BeforeStart();
      case READ -> new RangeEvidence.Read(in.text(), in.text());
      case SKIPPED -> new RangeEvidence.Skipped(in.text(), in.int64(), in.text());
      default -> throw in.malformed("unknown kind of range");
    };
  }
}
