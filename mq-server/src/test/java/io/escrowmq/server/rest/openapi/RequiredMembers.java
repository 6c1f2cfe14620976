package io.escrowmq.server.rest.openapi;

import java.util.List;
import java.util.Map;

/**
 * The members that requests must have. Their record components are nullable, so that a controller
 * can name the remedy. The REST tests fail if a request succeeds without such a member.
 */
final class RequiredMembers {

  private static final Map<String, List<String>> BY_SCHEMA =
      Map.ofEntries(
          Map.entry("BulkSend", List.of("idempotencyKey", "messages")),
          Map.entry("CheckWish", List.of("decision")),
          Map.entry("ConfigurationRequest", List.of("yaml")),
          Map.entry("ConsumeReceiveRequest", List.of("topic")),
          Map.entry("ConsumeSettleRequest", List.of("topic", "receipts")),
          Map.entry("DecisionsWish", List.of("decision")),
          Map.entry("DifferenceResolutionRequest", List.of("kind", "name", "from")),
          Map.entry("GroupNewGroup", List.of("name")),
          Map.entry("GroupPause", List.of("paused")),
          Map.entry("GroupWriteMessageSkip", List.of("topic", "queue", "offset")),
          Map.entry("GroupWriteReset", List.of("topic", "to")),
          Map.entry("JobChange", List.of("script")),
          Map.entry("LinkResumeRequest", List.of("from")),
          Map.entry(
              "LinkSkipRequest",
              List.of("direction", "sourceBroker", "topic", "queue", "position")),
          Map.entry("OutboxOwnerRequest", List.of("user")),
          Map.entry("PermissionChange", List.of("subject")),
          Map.entry("RecoveryCloseRequest", List.of("reason")),
          Map.entry("ResendPlace", List.of("queue", "offset")),
          Map.entry("RightsWish", List.of("entries")),
          Map.entry("SagaByHand", List.of("step", "outcome", "reason")),
          Map.entry("SampleRequest", List.of("topic")),
          Map.entry("SendWish", List.of("topic")),
          Map.entry("SagaWish", List.of("reason")),
          Map.entry("SessionOidcFinishRequest", List.of("redirectUri", "state", "code")),
          Map.entry("SessionOidcStartRequest", List.of("redirectUri")),
          Map.entry("SqlTrialRequest", List.of("script")),
          Map.entry("TransactionWriteAddition", List.of("group", "sequence", "topic")),
          Map.entry("TransactionWriteOpening", List.of("group", "key")),
          Map.entry("TransactionWriteWish", List.of("group")));

  /** The further members of routes that share their schema with other routes. */
  private static final Map<String, List<String>> BY_PATH =
      Map.ofEntries(
          Map.entry("dead-letters/{group}/moves", List.of("targetTopic")),
          Map.entry("permissions", List.of("entries")),
          Map.entry("topics", List.of("name")),
          Map.entry("transactions/{handle}/decision", List.of("decision", "reason")),
          Map.entry("transactions/{handle}/rearm", List.of("reason")),
          Map.entry("transactions/{id}/commit", List.of("messages")));

  private RequiredMembers() {}

  static List<String> ofSchema(String name) {
    return BY_SCHEMA.getOrDefault(name, List.of());
  }

  static List<String> ofPath(String path) {
    return BY_PATH.getOrDefault(path.substring("/api/v1/".length()), List.of());
  }
}
