package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.SendServices;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** The services of a cluster's name server listener refuse the calls that need a broker. */
final class BrokerRequestRejectorTest {
  private static final GroupConfig READERS = GroupConfig.of("readers", 16);

  private final BrokerRequestRejector nameServer =
      new BrokerRequestRejector(
          List::of, name -> Optional.of(READERS).filter(it -> it.name().equals(name)));

  @Test
  void aBlockingCallThrows() {
    assertThatThrownBy(() -> nameServer.refusing(OffsetServices.class).at(0))
        .isInstanceOf(BrokerException.class)
        .hasMessage(nameServer.rejection().getMessage());
    assertThatThrownBy(() -> nameServer.operations().groups().list())
        .hasMessage(nameServer.rejection().getMessage());
  }

  @Test
  void aNonBlockingCallReturnsAFailedStage() {
    SendServices sending = nameServer.sending();
    SendRequest request = new SendRequestBuilder("orders").build();
    List<CompletionStage<?>> stages =
        List.of(
            sending.send(request),
            sending.sendByHand(request),
            sending.transactions().end(null),
            sending.transactions().end(null, (_, _) -> {}));

    assertThat(stages)
        .allSatisfy(stage ->
            assertThatThrownBy(stage.toCompletableFuture()::join)
                .cause()
                .isInstanceOf(BrokerException.class)
                .hasMessage(nameServer.rejection().getMessage()));
  }

  @Test
  void theCallsThatNeedNoBrokerAreServed() {
    nameServer.groups().connectionClosed(null);

    assertThat(nameServer.operations().groups().find("readers")).contains(READERS);
    assertThat(nameServer.operations().groups().find("others")).isEmpty();
    assertThat(nameServer.groups().sharedClientIds("readers")).isEmpty();
    assertThat(nameServer.sending().transactions().hasOwnCheck("producers")).isFalse();
  }

  @Test
  void aProxyCanBeComparedAndPrinted() {
    GroupServices groups = nameServer.groups();

    assertThat(Set.of(groups, nameServer.groups())).contains(groups);
    assertThat(groups).hasToString("refusing GroupServices");
  }
}
