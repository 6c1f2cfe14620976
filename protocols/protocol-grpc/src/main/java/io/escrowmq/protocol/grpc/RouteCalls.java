package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.v2.Address;
import io.escrowmq.protocol.grpc.v2.AddressScheme;
import io.escrowmq.protocol.grpc.v2.Assignment;
import io.escrowmq.protocol.grpc.v2.Broker;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.Endpoints;
import io.escrowmq.protocol.grpc.v2.MessageQueue;
import io.escrowmq.protocol.grpc.v2.Permission;
import io.escrowmq.protocol.grpc.v2.QueryAssignmentRequest;
import io.escrowmq.protocol.grpc.v2.QueryAssignmentResponse;
import io.escrowmq.protocol.grpc.v2.QueryRouteRequest;
import io.escrowmq.protocol.grpc.v2.QueryRouteResponse;
import io.escrowmq.protocol.grpc.v2.Resource;
import io.escrowmq.spi.protocol.AdvertisedAddress;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.Routes.Route;
import io.escrowmq.spi.protocol.TopicConfig;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/** The calls that return topic routes and the assignments of push consumers. Blocks. */
final class RouteCalls {

  /**
   * The template topic, whose route is returned for an unknown topic if sending creates topics
   * automatically.
   */
  private static final String TEMPLATE = "TBW102";

  /** The queue id of an assignment that covers all queues of a broker. */
  private static final int ANY_QUEUE = -1;

  private RouteCalls() {}

  static QueryRouteResponse route(QueryRouteRequest request, GrpcCaller from) {
    from.memory().requireRoomToRespond();
    QueryRouteResponse.Builder response =
        QueryRouteResponse.newBuilder().setStatus(GrpcStatuses.OK);
    for (TopicBroker broker : brokers(request.getTopic(), request.getEndpoints(), from)) {
      TopicConfig topic = broker.topic();
      var types =
          ClientMessageTypes.parsable(AcceptedMessageTypes.acceptedBy(topic), from.headers());
      for (int queue = 0; queue < Math.max(topic.readQueues(), topic.writeQueues()); queue++) {
        response.addMessageQueues(
            queue(request.getTopic(), broker, queue, permission(topic, queue))
                .addAllAcceptMessageTypes(types));
      }
    }
    return response.build();
  }

  /**
   * Returns the assignments of a push consumer. A group that consumes in order gets one assignment
   * for each queue, so that a blocked queue does not delay the others. Any other group gets one
   * assignment per broker, which covers all queues of that broker.
   */
  static QueryAssignmentResponse assignment(QueryAssignmentRequest request, GrpcCaller from) {
    from.memory().requireRoomToRespond();
    boolean ordered = isOrdered(ResourceNames.group(request.getGroup()), from);
    QueryAssignmentResponse.Builder response =
        QueryAssignmentResponse.newBuilder().setStatus(GrpcStatuses.OK);
    // In a cluster with shards, the request's endpoints are ignored. Clients send this request to a
    // broker, but name the endpoints that they were configured with, which need not be that
    // broker's.
    Endpoints reached =
        from.routes().shardCount() > 0 ? Endpoints.getDefaultInstance() : request.getEndpoints();
    for (TopicBroker broker : brokers(request.getTopic(), reached, from)) {
      if (!broker.topic().readable()) {
        continue;
      }
      int queues = ordered ? broker.topic().readQueues() : 1;
      for (int queue = 0; queue < queues; queue++) {
        MessageQueue assigned =
            queue(
                    request.getTopic(),
                    broker,
                    ordered ? queue : ANY_QUEUE,
                    permission(broker.topic(), queue))
                .build();
        response.addAssignments(Assignment.newBuilder().setMessageQueue(assigned));
      }
    }
    return response.build();
  }

  /** Returns whether the group is configured to consume in order. */
  static boolean isOrdered(String group, GrpcCaller from) {
    return from.services()
        .operations()
        .groups()
        .find(group)
        .map(GroupConfig::ordered)
        .orElse(false);
  }

  /** A broker that has the topic and serves gRPC. */
  private record TopicBroker(String name, Endpoints endpoints, TopicConfig topic) {}

  private static List<TopicBroker> brokers(
      Resource topic, Endpoints clientEndpoints, GrpcCaller from) {
    String name = ResourceNames.topic(topic);
    List<Route> routes = from.routes().of(name);
    if (routes.isEmpty()) {
      // The topic does not exist. Use the template topic's route, which exists only if the first
      // send creates a topic automatically.
      routes = from.routes().of(TEMPLATE);
    }
    List<TopicBroker> found =
        routes.size() == 1
                && clientEndpoints.getAddressesCount() > 0
                && isHere(routes.getFirst(), from)
            // The client has already reached the only broker at these endpoints, so they are known
            // to work from the client's network.
            ? List.of(served(routes.getFirst(), clientEndpoints))
            : routes.stream()
                .flatMap(route -> endpoints(route.broker()).map(at -> served(route, at)).stream())
                .toList();
    if (found.isEmpty()) {
      throw new CallException(
          Code.TOPIC_NOT_FOUND,
          "there is no topic "
              + name
              + "; create it, for example with mqadmin updateTopic or ./mq topic create");
    }
    return found;
  }

  /**
   * Returns whether the route's broker is served by this listener. False if, for example, this
   * listener is only a name server.
   */
  private static boolean isHere(Route route, GrpcCaller from) {
    return route
        .broker()
        .address(GrpcProtocolProvider.ID)
        .equals(from.services().identity().address(GrpcProtocolProvider.ID));
  }

  private static TopicBroker served(Route route, Endpoints endpoints) {
    return new TopicBroker(route.broker().name(), endpoints, route.topic());
  }

  private static Optional<Endpoints> endpoints(BrokerIdentity broker) {
    return broker.address(GrpcProtocolProvider.ID).map(RouteCalls::endpoints);
  }

  private static Endpoints endpoints(InetSocketAddress address) {
    String host = AdvertisedAddress.hostOf(address);
    AddressScheme scheme =
        AdvertisedAddress.literal(host)
            .map(it -> it instanceof Inet6Address ? AddressScheme.IPv6 : AddressScheme.IPv4)
            .orElse(AddressScheme.DOMAIN_NAME);
    return Endpoints.newBuilder()
        .setScheme(scheme)
        .addAddresses(Address.newBuilder().setHost(host).setPort(address.getPort()))
        .build();
  }

  private static MessageQueue.Builder queue(
      Resource topic, TopicBroker broker, int queue, Permission permission) {
    return MessageQueue.newBuilder()
        .setTopic(topic)
        .setId(queue)
        .setPermission(permission)
        .setBroker(Broker.newBuilder().setName(broker.name()).setEndpoints(broker.endpoints()));
  }

  private static Permission permission(TopicConfig topic, int queue) {
    boolean read = topic.readable() && queue < topic.readQueues();
    boolean write = topic.writable() && queue < topic.writeQueues();
    if (read) {
      return write ? Permission.READ_WRITE : Permission.READ;
    }
    return write ? Permission.WRITE : Permission.NONE;
  }
}
