package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.StepState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Applies a start message.
 *
 * @param secret an unguessable value that is unique to this start message; it becomes the saga's
 *     secret, from which command tokens are derived
 */
public record SagaStarter(
    SagaInputMessage.Start message, StartProperties properties, String secret) {

  /** Starts a new saga. */
  public SagaStateMachine.Effects start(String id, SagaTime time) {
    return start(id, time, 0, Optional.empty());
  }

  /**
   * Starts a saga that may have run before.
   *
   * @param rewoundAtMs the time of a rewind that may have lost the saga; otherwise 0
   * @param cancelReason present if a cancellation has arrived already
   */
  public SagaStateMachine.Effects start(
      String id, SagaTime time, long rewoundAtMs, Optional<String> cancelReason) {
    SagaInstance saga =
        new SagaInstance(
            new SagaInstance.Origin(
                id, message.saga(), message.key(), secret, message.digest(), time.wallMs()),
            steps());
    SagaStateMachine stateMachine = new SagaStateMachine(saga, _ -> Optional.empty(), time);
    for (StepProgress step : saga.steps) {
      String command = message.commands().get(step.name());
      if (command != null) {
        stateMachine.newPayloads.put(PayloadStore.command(id, step.number), command);
      }
    }
    if (message.composes()) {
      stateMachine.newPayloads.put(PayloadStore.input(id), message.input());
    }
    stateMachine.note(SagaDetails.Event.STARTED, "", "");
    saga.rewoundAtMs = rewoundAtMs;
    saga.detailedEnd = properties.detailedEnd();
    saga.undo.cancelledAtStart = cancelReason.isPresent();
    cancelReason.ifPresent(it -> new SagaCancellation(stateMachine).record("", it));
    if (properties.isTooLarge()) {
      stateMachine.conflict("", "the headers of its start exceed 16 KiB, and are not passed on");
    } else if (!properties.headers().isEmpty()) {
      saga.hasHeaders = true;
      stateMachine.newPayloads.put(PayloadStore.headers(id), properties.headers());
    }
    return stateMachine.finish();
  }

  private List<StepProgress> steps() {
    List<StepProgress> steps = new ArrayList<>();
    for (StepPlan plan : message.steps()) {
      boolean runs = plan.composed() || message.commands().containsKey(plan.name());
      StepProgress step =
          new StepProgress(steps.size(), plan, runs ? StepState.WAITING : StepState.LEFT_OUT);
      step.limitIsExplicit =
          plan.withinMs() == SagaMessageParser.DEFAULT_WITHIN_MS
              && message.explicitLimits().contains(plan.name());
      steps.add(step);
    }
    return steps;
  }

  /**
   * Handles a start message whose name and key belong to an existing saga. No step runs again, and
   * no end is sent. A start message with other commands than the first one is recorded as a
   * conflict.
   */
  public SagaStateMachine.Effects startAgain(SagaStateMachine existing) {
    SagaInstance saga = existing.saga;
    if (!saga.contradicted && !hasSameCommands(saga, existing::payload)) {
      saga.contradicted = true;
      existing.conflict("", "it was started again with other commands, which were not sent");
    }
    return existing.finish();
  }

  /**
   * Whether this start differs from the saga's start at most in the steps' positions and time
   * limits.
   */
  private boolean hasSameCommands(SagaInstance saga, PayloadStore payloads) {
    if (message.digest().equals(saga.origin.digest())) {
      return true;
    }
    Map<String, String> commands = new HashMap<>();
    Set<String> composed = new HashSet<>();
    for (StepProgress step : saga.steps) {
      if (step.plan.composed()) {
        composed.add(step.name());
      } else {
        payloads
            .find(PayloadStore.command(saga.id(), step.number))
            .ifPresent(command -> commands.put(step.name(), command));
      }
    }
    return commands.equals(message.commands())
        && composed.equals(
            message.steps().stream()
                .filter(StepPlan::composed)
                .map(StepPlan::name)
                .collect(Collectors.toSet()))
        && payloads.find(PayloadStore.input(saga.id())).map(message.input()::equals).orElse(true);
  }
}
