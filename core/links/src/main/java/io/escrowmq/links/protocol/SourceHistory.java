package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A receiver's knowledge of a source broker's incarnations.
 *
 * @param abandoned the ids of incarnations that a wiped or restored store has replaced
 * @param resetAtMs when a wipe, restore or lost write was last noticed; 0 if never
 * @param lostAtSource if the source went back at that reset, the number of its lost messages that
 *     the link had already passed; empty if the receiver lost its positions, or if an earlier
 *     release noticed the reset
 */
public record SourceHistory(
    List<Incarnation> incarnations,
    List<Long> abandoned,
    long resetAtMs,
    OptionalLong lostAtSource) {

  public static final SourceHistory EMPTY =
      new SourceHistory(List.of(), List.of(), 0, OptionalLong.empty());

  /** Returns the history after the source with these incarnations was accepted. */
  public SourceHistory accept(List<Incarnation> source) {
    Set<Long> present = source.stream().map(Incarnation::id).collect(Collectors.toSet());
    long oldestKept = source.size() > 1 ? source.get(1).number() : 0;
    // The replaced ids are listed oldest first, so that the id at which the histories fork is kept
    // if the limit truncates the list.
    Stream<Long> replaced =
        incarnations.stream()
            .filter(it -> it.number() == 0 || it.number() >= oldestKept)
            .map(Incarnation::id);
    return new SourceHistory(
        source,
        Stream.concat(replaced, abandoned.stream())
            .filter(id -> !present.contains(id))
            .limit(2L * LinkLimits.MAX_INCARNATIONS)
            .toList(),
        resetAtMs,
        lostAtSource);
  }

  public SourceHistory withReset(long timeMs, OptionalLong lost) {
    return new SourceHistory(incarnations, abandoned, timeMs, lost);
  }

  public void write(ByteWriter out) {
    out.list(incarnations, Incarnation::write)
        .list(abandoned, (id, to) -> to.int64(id))
        .number(resetAtMs);
    // The optional field comes last, where earlier releases ignore it.
    lostAtSource.ifPresent(out::number);
  }

  public static SourceHistory read(ByteReader in) {
    return new SourceHistory(
        Incarnation.readAll(in),
        in.list(ByteReader::int64),
        in.number(),
        in.hasMore() ? OptionalLong.of(in.number()) : OptionalLong.empty());
  }
}
