package io.escrowmq.simulation.cluster;

import io.escrowmq.simulation.cluster.RestoreStep.Kind;
import io.escrowmq.simulation.cluster.TransferService.Role;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** Composes restores of several stores from single steps, each of which shrinking can remove. */
public final class Outages {
  private static final List<Kind> RESTORES =
      List.of(Kind.RESTORE_BROKER, Kind.RESTORE_SENDER, Kind.RESTORE_MIDDLE, Kind.RESTORE_RECEIVER);

  /** The last is longer than any time for which a broker waits for a client. */
  private static final List<Integer> MAX_GAPS_MS =
      List.of(1, 3_000, 3_000, 25_000, 25_000, 150_000);

  private Outages() {}

  /** Returns any stores, at least one, as the kinds of the steps that restore them. */
  public static List<Kind> anyStores(SplittableRandom random) {
    int bits = random.nextInt(1, 1 << RESTORES.size());
    return RESTORES.stream().filter(it -> (bits >> RESTORES.indexOf(it) & 1) == 1).toList();
  }

  /**
   * Stops any services, restores the stores to one moment or to different ones, and starts the
   * services in any order. Meanwhile, an operator may decide on held messages.
   */
  public static List<RestoreStep> of(List<Kind> stores, SplittableRandom random) {
    int stopping = random.nextInt(3);
    List<Integer> stopped =
        IntStream.range(0, Role.values().length)
            .filter(_ -> stopping == 2 || (stopping == 1 && random.nextBoolean()))
            .boxed()
            .toList();
    List<RestoreStep> steps = new ArrayList<>();
    for (int service : shuffled(stopped, random)) {
      steps.add(new RestoreStep(Kind.STOP_SERVICE, service, 1, random.nextInt(2_000)));
    }
    steps.addAll(restores(stores, random));
    if (random.nextInt(3) == 0) {
      steps.add(anyDecision(random));
    }
    for (int service : shuffled(stopped, random)) {
      int gapMs = random.nextInt(MAX_GAPS_MS.get(random.nextInt(MAX_GAPS_MS.size())));
      steps.add(new RestoreStep(Kind.START_SERVICE, service, 1, gapMs));
      if (random.nextInt(3) == 0) {
        steps.add(RestoreStep.of(Kind.TRANSFER, random));
      }
    }
    return steps;
  }

  public static RestoreStep anyDecision(SplittableRandom random) {
    return RestoreStep.of(random.nextBoolean() ? Kind.RELEASE_HELD : Kind.DISCARD_HELD, random);
  }

  private static List<RestoreStep> restores(List<Kind> stores, SplittableRandom random) {
    boolean sameMoment = random.nextBoolean();
    boolean atOnce = random.nextBoolean();
    int moment = random.nextInt(ClusterStep.SUBJECTS);
    List<RestoreStep> steps = new ArrayList<>();
    for (Kind store : shuffled(stores, random)) {
      RestoreStep any = RestoreStep.of(store, random);
      steps.add(
          new RestoreStep(
              store,
              sameMoment ? moment : any.subject(),
              any.amount(),
              atOnce ? 0 : any.thenWaitMs()));
    }
    return steps;
  }

  private static <T> List<T> shuffled(List<T> values, SplittableRandom random) {
    List<T> copy = new ArrayList<>(values);
    Collections.shuffle(copy, random);
    return copy;
  }
}
