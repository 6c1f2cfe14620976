package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A message of the topic {@link SagaDesk#TOPIC}. Commands and replies are JSON exactly as their
 * senders wrote it.
 */
public sealed interface SagaInputMessage {
  /**
   * Returns the topics to which the saga sends because of this message. The sender needs permission
   * for these topics.
   */
  List<String> topics();

  /** A message that names its saga by name and key, and may arrive before the saga exists. */
  sealed interface Keyed extends SagaInputMessage {
    String saga();

    String key();
  }

  /** Cancels a saga, or the saga that a later start with this name and key begins. */
  record Cancel(String saga, String key, String reason) implements Keyed {
    /** The steps are unknown here, so their permissions are checked when the saga is found. */
    @Override
    public List<String> topics() {
      return List.of(SagaMessages.endTopic(saga));
    }
  }

  /**
   * Starts a saga.
   *
   * @param commands the commands by step name; absent for a step that is left out, or that is
   *     composed (a service builds its command when the step begins)
   * @param input the input from which composed commands are built
   * @param digest the digest of the whole message
   * @param explicitLimits the names of the steps for which the start message sets a time limit
   */
  record Start(
      String saga,
      String key,
      List<StepPlan> steps,
      Map<String, String> commands,
      String input,
      String digest,
      Set<String> explicitLimits)
      implements Keyed {
    /** Returns the topics of the steps that are not left out. */
    public List<String> stepTopics() {
      return steps.stream()
          .filter(step -> step.composed() || commands.containsKey(step.name()))
          .map(StepPlan::name)
          .toList();
    }

    @Override
    public List<String> topics() {
      List<String> topics = new ArrayList<>(stepTopics());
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
   * @param text the step's result as JSON if the step is done; otherwise the reason for the refusal
   *     or failure
   * @param followUp if the step is done, whether it needs a confirmation; if it is refused, whether
   *     it must be undone anyway; if it is pending, whether its command must be sent again at once
   * @param step the name of the step for which a command was composed; otherwise empty
   */
  record Answer(
      CommandToken token,
      Result result,
      String text,
      boolean followUp,
      String step,
      Options options)
      implements SagaInputMessage {

    @Override
    public List<String> topics() {
      return step.isEmpty() ? List.of() : List.of(step);
    }
  }

  /**
   * The optional JSON fields of a reply.
   *
   * @param attempt the attempt to which the reply belongs; 0 for the current attempt
   * @param retryAfterMs the back-off after a failure; negative for the default back-off
   * @param service the identity of the sender's database; may be empty
   * @param serviceName the name that operators see for the sender; may be empty
   */
  record Options(int attempt, long retryAfterMs, String service, String serviceName) {}

  /** The kinds of replies. */
  enum Result {
    DONE,
    REFUSED,
    FAILED,
    PENDING
  }
}
