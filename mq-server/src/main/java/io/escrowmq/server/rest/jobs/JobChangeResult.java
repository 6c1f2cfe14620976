package io.escrowmq.server.rest.jobs;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The effect of applying a script. {@code keptState}, {@code newState}, {@code droppedState} and
 * {@code unboundedState} list the names of state stores.
 *
 * @param applied false for a preview
 * @param changed false if the job already has this script and owner
 * @param unboundedState the stores that never delete a key
 * @param waiting the number of messages that the job has yet to read
 * @param unfinished the number of undelivered messages and dead letters that the change loses
 * @param deliveryEpochs for each delivered table, a number that is part of the ids by which the
 *     destination deduplicates messages
 * @param contentVersion that of the job before the change; {@code none} for a new job
 */
record JobChangeResult(
    String name,
    long version,
    boolean applied,
    boolean changed,
    List<String> keptState,
    List<String> newState,
    List<String> droppedState,
    List<String> unboundedState,
    long waiting,
    long unfinished,
    List<String> warnings,
    List<Long> deliveryEpochs,
    @Nullable String contentVersion) {

  static JobChangeResult merge(List<JobChangeResult> parts, boolean applied) {
    JobChangeResult newest =
        Collections.max(parts, Comparator.comparingLong(JobChangeResult::version));
    return new JobChangeResult(
        newest.name,
        newest.version,
        applied,
        parts.stream().anyMatch(it -> it.changed || it.version != newest.version),
        newest.keptState,
        newest.newState,
        newest.droppedState,
        newest.unboundedState,
        parts.stream().mapToLong(JobChangeResult::waiting).sum(),
        parts.stream().mapToLong(JobChangeResult::unfinished).sum(),
        parts.stream().flatMap(it -> it.warnings.stream()).distinct().toList(),
        // Takes the oldest epoch of each delivery. A broker that lacks the delivery proposes a new
        // epoch, but must use the epoch that the other brokers already have.
        IntStream.range(0, newest.deliveryEpochs.size())
            .mapToObj(
                i -> Collections.min(parts.stream().map(it -> it.deliveryEpochs.get(i)).toList()))
            .toList(),
        JobVersions.ofAll(parts.stream().map(JobChangeResult::contentVersion)));
  }
}
