package io.escrowmq.broker.admin;

import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.broker.lookup.LookupMatch;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.RetryPolicy;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TransactionServices.Approval;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.readers.PermitRequest;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.QueueId;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A value of any type that calls of a broker's services take or give.
 *
 * @param user whose every connection is
 * @param text every text, such as names
 * @param message every message
 */
record Samples(Principal user, String text, Message message) {

  private static final InetSocketAddress ADDRESS =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);

  /** Something of everything, and nothing special. */
  static Samples plain(Principal user) {
    return new Samples(user, "x", message("topic", ""));
  }

  @Nullable Object of(Type type) {
    if (type instanceof ParameterizedType generic) {
      return container((Class<?>) generic.getRawType(), generic.getActualTypeArguments());
    }
    if (type instanceof WildcardType any) {
      return of(any.getUpperBounds()[0]);
    }
    Class<?> plain = (Class<?>) type;
    if (plain.isArray()) {
      Object array = java.lang.reflect.Array.newInstance(plain.getComponentType(), 1);
      java.lang.reflect.Array.set(array, 0, of(plain.getComponentType()));
      return array;
    }
    if (plain.isEnum()) {
      return plain.getEnumConstants()[0];
    }
    return plain.isRecord() && plain != QueueStride.class && plain != TopicLayout.class
        ? record(plain)
        : simple(plain);
  }

  private Object container(Class<?> type, Type[] of) {
    if (type == Predicate.class) {
      return (Predicate<Object>) _ -> true;
    }
    if (type == CatalogKind.class) {
      return CatalogKind.TOPIC;
    }
    if (type == CatalogObject.class) {
      return BrokerConfiguration.objectOf(
          CatalogKind.TOPIC, text, TopicConfig.of(text, 1), List.of(0));
    }
    return collection(type, of);
  }

  private Object collection(Class<?> type, Type[] of) {
    if (type == UnaryOperator.class) {
      return UnaryOperator.identity();
    }
    if (type == Optional.class) {
      return Optional.ofNullable(of(of[0]));
    }
    if (type == CompletionStage.class) {
      return CompletableFuture.completedStage(of(of[0]));
    }
    if (type == Map.class) {
      return Map.of(of(of[0]), of(of[1]));
    }
    if (type == SortedSet.class) {
      return new TreeSet<>(Set.of(of(of[0])));
    }
    if (type == Set.class) {
      return Set.of(of(of[0]));
    }
    if (type == List.class || type == Collection.class) {
      return List.of(of(of[0]));
    }
    throw new IllegalArgumentException("no sample of " + type);
  }

  private Object record(Class<?> type) {
    RecordComponent[] parts = type.getRecordComponents();
    try {
      Constructor<?> constructor =
          type.getDeclaredConstructor(
              Arrays.stream(parts).map(RecordComponent::getType).toArray(Class[]::new));
      return constructor.newInstance(
          Arrays.stream(parts).map(part -> of(part.getGenericType())).toArray());
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException("no sample of " + type, e);
    }
  }

  private @Nullable Object simple(Class<?> type) {
    Map<Class<?>, Object> known =
        Map.ofEntries(
            Map.entry(String.class, text),
            Map.entry(byte.class, (byte) 1),
            Map.entry(int.class, 1),
            Map.entry(Integer.class, 1),
            Map.entry(long.class, 1L),
            Map.entry(Long.class, 1L),
            Map.entry(double.class, 1.0),
            Map.entry(boolean.class, false),
            Map.entry(Boolean.class, false),
            Map.entry(OptionalInt.class, OptionalInt.empty()),
            Map.entry(OptionalLong.class, OptionalLong.empty()),
            Map.entry(ByteBuffer.class, ByteBuffer.allocate(0)),
            Map.entry(InetSocketAddress.class, ADDRESS),
            Map.entry(InetAddress.class, ADDRESS.getAddress()),
            Map.entry(Bytes.class, Bytes.utf8("x")),
            Map.entry(Instant.class, Instant.EPOCH),
            Map.entry(Duration.class, Duration.ofSeconds(1)),
            Map.entry(Secret.class, new Secret("x")),
            Map.entry(Object.class, "x"),
            Map.entry(Approval.class, (Approval) (_, _) -> {}),
            Map.entry(Runnable.class, (Runnable) () -> {}),
            Map.entry(QueueStride.class, QueueStride.ALL),
            Map.entry(RetryPolicy.class, RetryPolicy.LEVELS),
            Map.entry(DeadLetterChange.Operation.class, new DeadLetterChange.Move("allowed")),
            Map.entry(ConfigurationEdit.class, ConfigurationEdit.remove(CatalogKind.TOPIC, text)),
            Map.entry(TopicLayout.class, TopicLayout.first(List.of(1))),
            Map.entry(PermitRequest.Subject.class, new PermitRequest.Recovered()),
            Map.entry(PermitRequest.Result.class, PermitRequest.Step.WAIT),
            Map.entry(Message.class, message),
            Map.entry(LookupMatch.Location.class, new LookupMatch.InQueue(message)),
            Map.entry(ClientConnection.class, new Connection(user)));
    if (type == void.class || type == Void.class) {
      return null;
    }
    Object found = known.get(type);
    if (found == null) {
      throw new IllegalArgumentException("no sample of " + type);
    }
    return found;
  }

  static Message message(String topic, String propertiesText) {
    return new MessageBuilder()
        .queue(new QueueId(topic, 0))
        .bornHost(ADDRESS)
        .storeHost(ADDRESS)
        .propertiesText(propertiesText)
        .body(ByteBuffer.allocate(0))
        .build();
  }

  /** A connection of the user. */
  private record Connection(Principal user) implements ClientConnection {

    @Override
    public String id() {
      return "sample";
    }

    @Override
    public InetSocketAddress remoteAddress() {
      return ADDRESS;
    }

    @Override
    public String clientDescription() {
      return "sample";
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public boolean push(ServerPush push) {
      return true;
    }

    @Override
    public Optional<Caller> caller() {
      return Optional.of(Caller.of(user, ADDRESS.getAddress(), _ -> {}));
    }
  }
}
