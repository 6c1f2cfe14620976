package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spring.internal.messages.MessageObservations;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MessageObservationsTest {

  private final List<Observation.Context> stopped = new ArrayList<>();
  private final CompletableFuture<String> stored = new CompletableFuture<>();

  private CompletableFuture<String> sendAsync() {
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(
            new ObservationHandler<>() {
              @Override
              public boolean supportsContext(Observation.Context context) {
                return true;
              }

              @Override
              public void onStop(Observation.Context context) {
                stopped.add(context);
              }
            });
    return new MessageObservations(registry).sendingAsync(Drafts.of("a"), "app", draft -> stored);
  }

  @Test
  void anAsynchronousSendIsObservedUntilItIsStored() {
    CompletableFuture<String> result = sendAsync();
    assertThat(stopped).isEmpty();

    stored.complete("receipt");
    assertThat(stopped).hasSize(1);
    assertThat(stopped.get(0).getError()).isNull();
    assertThat(result).isCompletedWithValue("receipt");
  }

  @Test
  void theFailureOfAnAsynchronousSendIsObserved() {
    CompletableFuture<String> result = sendAsync();
    SendFailedException failure = new SendFailedException("no server");

    stored.completeExceptionally(failure);
    assertThat(stopped).hasSize(1);
    assertThat(stopped.get(0).getError()).isSameAs(failure);
    assertThat(result.handle((value, thrown) -> thrown).join()).isSameAs(failure);
  }
}
