package io.escrowmq.node;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Rejects requests that reach a cluster's name server but need a broker, with an error that lists
 * the brokers' addresses. Group configuration lookups are answered, because some clients send them
 * before they know a broker.
 */
record BrokerRequestRejector(
    Supplier<List<ShardState>> shards, Function<String, Optional<GroupConfig>> group) {

  /** Returns the addresses of all brokers, for error messages. */
  String brokerAddresses() {
    String addresses =
        shards.get().stream()
            .filter(ShardState::isServed)
            .map(ShardState::address)
            .collect(Collectors.joining(", "));
    return addresses.isEmpty() ? "no address (no shard is currently served)" : addresses;
  }

  BrokerException rejection() {
    return new BrokerException(
        ErrorCode.ILLEGAL_OPERATION,
        "this listener is the name server of a cluster; the brokers are at " + brokerAddresses(),
        "Send the request to the broker that has the queue: its address is in the topic's"
            + " route. These are remoting addresses.");
  }

  /** Returns a service that refuses every call. */
  <T> T refusing(Class<T> service) {
    return new RefusingProxy<>(service, this::rejection, Map.of()).create();
  }

  /** Returns a service that refuses every call except those of the named method. */
  <T> T refusing(Class<T> service, String method, RefusingProxy.MethodOverride override) {
    return new RefusingProxy<>(service, this::rejection, Map.of(method, override)).create();
  }

  SendServices sending() {
    // All overloads of end() are overridden, because the error of the default overload would not
    // list the brokers' addresses.
    TransactionServices transactions =
        refusing(TransactionServices.class, "end", _ -> CompletableFuture.failedStage(rejection()));
    return refusing(SendServices.class, "transactions", _ -> transactions);
  }

  GroupServices groups() {
    // connectionClosed does nothing instead of failing: no client registers with a name server.
    return refusing(GroupServices.class, "connectionClosed", _ -> null);
  }

  Operations operations() {
    GroupDirectory directory =
        refusing(GroupDirectory.class, "find", arguments -> group.apply((String) arguments[0]));
    return refusing(Operations.class, "groups", _ -> directory);
  }
}
