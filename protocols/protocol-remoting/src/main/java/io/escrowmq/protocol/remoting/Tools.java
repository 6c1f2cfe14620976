package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.Fields;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches the requests of RocketMQ's admin tools, mqadmin and the dashboard. Blocking.
 */
final class Tools {

  /**
   * Requests that have no effect here. They succeed so that scripts can continue.
   */
  static final Set<Integer> WITHOUT_MEANING =
      Set.of(
          RequestCodes.DELETE_TOPIC_IN_NAMESRV,
          RequestCodes.REGISTER_TOPIC_IN_NAMESRV,
          RequestCodes.CLEAN_EXPIRED_CONSUMEQUEUE,
          RequestCodes.CLEAN_UNUSED_TOPIC,
          RequestCodes.DELETE_EXPIRED_COMMITLOG);

  private final BrokerServices services;
  private final List<Part> parts;
  private final BrokerTools broker;
  private final FlowTools flow;

  /**
   * Handles one family of admin requests, and returns null for all others.
   */
  @FunctionalInterface
  private interface Part {
    @Nullable Answer answer(Fields ask);
  }

  Tools(BrokerServices services, Routes routes, TimeSource time) {
    this.services = services;
    this.parts =
        List.of(
            new NameServerTools(services, routes)::answer,
            new TopicTools(services)::answer,
            new GroupTools(services)::answer,
            new ProgressTools(services, time)::answer,
            new ClientTools(services)::answer,
            new AccessTools(services)::answer);
    this.broker = new BrokerTools(services, time);
    this.flow = new FlowTools(services);
  }

  /**
   * Requires at least one of the given permissions on the cluster. For requests that call no broker service that would check a permission.
   */
  static void requireCluster(BrokerServices services, Action... anyOf) {
    Resource cluster = Resource.cluster(services.identity().cluster());
    services.authority().require(new Need(cluster, Set.of(anyOf)));
  }

  /**
   * Returns the response, or empty if this is not a known admin request.
   * @param user the requesting user; empty if authentication is disabled
   */
  Optional<Answer> answer(Fields ask, Optional<String> user) {
    for (Part part : parts) {
      Answer answer = part.answer(ask);
      if (answer != null) {
        return Optional.of(answer);
      }
    }
    return Optional.ofNullable(answerBesides(ask, user));
  }

  private @Nullable Answer answerBesides(Fields ask, Optional<String> user) {
    if (WITHOUT_MEANING.contains(ask.code())) {
      requireCluster(services, Action.UPDATE);
      return Answer.success();
    }
    return switch (ask.code()) {
      case RequestCodes.UPDATE_BROKER_CONFIG, RequestCodes.UPDATE_NAMESRV_CONFIG ->
          BrokerTools.unchangeable();
      case RequestCodes.GET_BROKER_RUNTIME_INFO -> broker.runtime();
      case RequestCodes.GET_BROKER_CONFIG -> broker.config();
      case RequestCodes.VIEW_BROKER_STATS_DATA ->
          flow.answer(ask.text("statsName"), ask.text("statsKey"));
      case RequestCodes.RESUME_CHECK_HALF_MESSAGE ->
          resumeChecks(ask.text("topic"), ask.text("msgId"), user.orElse("a tool"));
      default -> null;
    };
  }

  /**
   * Resumes the check-backs for a parked half message.
   */
  private Answer resumeChecks(String topic, String messageId, String operator) {
    boolean resumed =
        services
            .sending()
            .transactions()
            .resumeChecks(topic, ClientTools.position(messageId).orElse(-1L), operator)
            .toCompletableFuture()
            .join();
    return resumed
        ? Answer.success()
        : Answer.refusal(
            ResponseCodes.SYSTEM_ERROR,
            "no parked transaction of topic %s has a half message with the id %s"
                    .formatted(topic, messageId)
                + ": the transaction was decided, is still being checked, or the id is not" + " the one that the producer received");
  }
}
