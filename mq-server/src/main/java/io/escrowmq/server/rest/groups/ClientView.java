package io.escrowmq.server.rest.groups;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ClientSoftware;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.GroupDirectory.Consumer;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A connected client.
 *
 * @param address the client's host and port
 * @param user the user of the connection; absent without authentication
 * @param version the version of the client library; absent if not reported
 * @param language the language of the client library; absent if not reported
 * @param producerGroups the client's producer groups
 * @param consumerGroups the client's consumer groups
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record ClientView(
    String clientId,
    String address,
    @Nullable String user,
    @Nullable String version,
    @Nullable String language,
    List<String> producerGroups,
    List<ConsumesFor> consumerGroups) {

  /** A consumer group with the topics that the client subscribes to. */
  record ConsumesFor(String group, List<String> topics) {}

  /**
   * A member of a consumer group.
   *
   * @param address the member's host and port
   * @param version the version of the client library; absent if not reported
   * @param language the language of the client library; absent if not reported
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record ConsumerView(
      String clientId,
      String address,
      @Nullable String version,
      @Nullable String language,
      List<SubscriptionView> subscriptions) {}

  /**
   * A consumer's subscription to a topic.
   *
   * @param expression tags or a condition on properties; {@code *} for all messages
   */
  record SubscriptionView(String topic, String expression) {}

  /** A client's address and software, taken from one of its connections. */
  private record Origin(String clientId, ClientConnection connection) {

    String address() {
      InetSocketAddress remote = connection.remoteAddress();
      return remote.getHostString() + ":" + remote.getPort();
    }

    @Nullable String version() {
      return nullIfUnknown(software().version());
    }

    @Nullable String language() {
      return nullIfUnknown(software().language());
    }

    private ClientSoftware software() {
      return ClientSoftware.parse(connection.clientDescription())
          .orElse(new ClientSoftware("", ClientSoftware.UNKNOWN, ClientSoftware.UNKNOWN));
    }

    private static @Nullable String nullIfUnknown(String text) {
      return text.equals(ClientSoftware.UNKNOWN) ? null : text;
    }
  }

  /** Returns the members of a group, sorted by client id. */
  static List<ConsumerView> consumers(Collection<Consumer> members) {
    Map<String, String> names = new LinkedHashMap<>();
    return members.stream()
        .filter(it -> isFirstName(names, it.clientId(), it.connection()))
        .map(it -> {
          Origin origin = new Origin(it.clientId(), it.connection());
          return new ConsumerView(
              it.clientId(),
              origin.address(),
              origin.version(),
              origin.language(),
              it.membership().subscriptions().stream()
                  .sorted(Comparator.comparing(Subscription::topic))
                  .map(subscription ->
                      new SubscriptionView(subscription.topic(), subscription.expression()))
                  .toList());
        })
        .sorted(Comparator.comparing(ConsumerView::clientId).thenComparing(ConsumerView::address))
        .toList();
  }

  /**
   * Whether the connection addresses the first broker name that was seen for this client id. A
   * broker can be known under several names, and a client connects once for each. Keeping only one
   * name lists the client once.
   */
  private static boolean isFirstName(
      Map<String, String> names, String clientId, ClientConnection connection) {
    String first = names.putIfAbsent(clientId, connection.brokerName());
    return first == null || first.equals(connection.brokerName());
  }

  /** Returns all connected clients that belong to a group. */
  static List<ClientView> all(GroupDirectory groups) {
    Map<Origin, ClientView> clients = new LinkedHashMap<>();
    Map<String, String> names = new LinkedHashMap<>();
    groups
        .producers()
        .forEach((group, members) -> {
          for (var member : members) {
            if (isFirstName(names, member.clientId(), member.connection())) {
              of(clients, new Origin(member.clientId(), member.connection()))
                  .producerGroups()
                  .add(group);
            }
          }
        });
    for (GroupConfig group : groups.list()) {
      for (Consumer member : groups.consumers(group.name())) {
        if (isFirstName(names, member.clientId(), member.connection())) {
          of(clients, new Origin(member.clientId(), member.connection()))
              .consumerGroups()
              .add(new ConsumesFor(group.name(), topics(member)));
        }
      }
    }
    return List.copyOf(clients.values());
  }

  private static ClientView of(Map<Origin, ClientView> clients, Origin origin) {
    return clients.computeIfAbsent(
        origin,
        _ ->
            new ClientView(
                origin.clientId(),
                origin.address(),
                origin
                    .connection()
                    .caller()
                    .flatMap(Caller::user)
                    .map(Principal::name)
                    .orElse(null),
                origin.version(),
                origin.language(),
                new ArrayList<>(),
                new ArrayList<>()));
  }

  private static List<String> topics(Consumer member) {
    TreeSet<String> topics = new TreeSet<>();
    member.membership().subscriptions().forEach(it -> topics.add(it.topic()));
    return List.copyOf(topics);
  }
}
