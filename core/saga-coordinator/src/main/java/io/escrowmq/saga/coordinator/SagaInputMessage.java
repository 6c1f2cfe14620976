package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A message of the topic {@link SagaDesk#TOPIC}. Commands and replies are JSON exactly as their
 * senders wrote it.
 */
public sealed interface SagaInputMessage {
  /** Returns the topics to which this event causes messages to be sent on its sender's behalf. */
  List<String> topics();

  /**
   * Starts a saga.
   *
   * @param commands the commands by step name; absent for steps that are composed or left out
   * @param input the input from which composed commands are built
   * @param digest the digest of the whole message
   */
  record Start(
      String saga,
      String key,
      List<StepPlan> steps,
      Map<String, String> commands,
      String input,
      String digest)
      implements SagaInputMessage {
    @Override
    public List<String> topics() {
      List<String> topics = new ArrayList<>();
      steps.stream()
          .filter(step -> step.composed() || commands.containsKey(step.name()))
          .forEach(step -> topics.add(step.name()));
      if (composes()) {
        topics.add(SagaMessages.composeTopic(saga));
      }
      topics.add(SagaMessages.endTopic(saga));
      return topics;
    }

    boolean composes() {
      return steps.stream().anyMatch(StepPlan::composed);
    }
  }

  /**
   * A service's reply to a command.
   *
   * @param text JSON if the step is done, otherwise the reason
   * @param followUp if the step is done, whether it needs a confirmation; if it is refused, whether
   *     it must be undone anyway
   * @param step the name of the step for which a command was composed; otherwise empty
   */
  record Answer(CommandToken token, Result result, String text, boolean followUp, String step)
      implements SagaInputMessage {
    @Override
    public List<String> topics() {
      return step.isEmpty() ? List.of() : List.of(step);
    }
  }

  /** The three kinds of replies. */
  enum Result {
    DONE,
    REFUSED,
    FAILED
  }
}
