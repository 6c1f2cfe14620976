package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A message of the topic {@link SagaDesk#TOPIC}. Commands and answers are JSON as their senders
 * wrote it.
 */
public sealed interface Event {
  /** Those to which its sender has something sent. */
  List<String> topics();

  /**
   * Begins a saga.
   *
   * @param commands by the names of their steps; none for those that are composed or left out
   * @param input what composed commands are made of
   * @param digest of the whole message
   */
  record Start(
      String saga,
      String key,
      List<StepPlan> steps,
      Map<String, String> commands,
      String input,
      String digest)
      implements Event {
    @Override
    public List<String> topics() {
      List<String> topics = new ArrayList<>();
      steps.stream()
          .filter(step -> step.composed() || commands.containsKey(step.name()))
          .forEach(step -> topics.add(step.name()));
      if (composes()) {
        topics.add(Letters.composeTopic(saga));
      }
      topics.add(Letters.endTopic(saga));
      return topics;
    }

    boolean composes() {
      return steps.stream().anyMatch(StepPlan::composed);
    }
  }

  /**
   * What a service says to a command.
   *
   * @param text JSON if it is done, else the reason
   * @param followUp if it is done: it wants to be confirmed. If it is refused: it wants to be
   *     undone all the same
   * @param step the name of that for which it has composed a command; else empty
   */
  record Answer(Token token, Result result, String text, boolean followUp, String step)
      implements Event {
    @Override
    public List<String> topics() {
      return step.isEmpty() ? List.of() : List.of(step);
    }
  }

  /** The three answers. */
  enum Result {
    DONE,
    REFUSED,
    FAILED
  }
}
