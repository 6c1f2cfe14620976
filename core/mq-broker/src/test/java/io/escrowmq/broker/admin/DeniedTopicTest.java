package io.escrowmq.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.messages.Withheld;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Makes every call that the services of a broker have, as an operator with every role but the
 * administrator's, to whom a topic is denied. Everything is about that topic, and the messages are
 * among those that a group failed at. A call that is answered has to be in the list: a new method
 * fails here until somebody has thought about it.
 */
final class DeniedTopicTest {

  private static final String DENIED = "payroll-0";

  private static final List<String> ANSWERED =
      List.of(
          // About the user himself, his connections, and who else there is.
          "Acls.find",
          "Acls.list",
          "Authority.allows",
          "Authority.enforced",
          "Authority.fourEyes",
          "Authority.principal",
          "Authority.requireRole",
          "GroupServices.connectionClosed",
          "GroupServices.unregister",
          "Users.find",
          "Users.list",
          // Names and figures, which stay visible.
          "BrokerServices.identity",
          "BrokerServices.isNameServer",
          "CatalogAdmin.differences",
          "CatalogAdmin.list",
          "CatalogAdmin.placement",
          "CatalogAdmin.shards",
          "CatalogAdmin.streamApplications",
          "DeviceDesk.find",
          "DeviceDesk.list",
          "DeviceDesk.listRetained",
          "DeviceDesk.troubles",
          "FindingAcknowledgements.find",
          "LinkAdmin.find",
          "LinkAdmin.list",
          "Flow.counts",
          "Flow.of",
          "Flow.ofBroker",
          "Flow.totals",
          "OffsetServices.bounds",
          "OffsetServices.offsetAt",
          "Operations.isReady",
          "PositionServices.identity",
          "PositionServices.incarnation",
          "Operations.rates",
          "Operations.startedAtMs",
          "Operations.statistics",
          "OutboxAdmin.dismiss",
          "OutboxAdmin.list",
          "QuotaAdmin.list",
          "QuotaAdmin.usage",
          "RecoveryEvents.find",
          "RecoveryEvents.list",
          "RecoveryEvents.reportedHere",
          "RetentionReport.compactedOffsets",
          "RetentionReport.deleted",
          "RetentionReport.diskSpace",
          "RetentionReport.endangered",
          "RetentionReport.keptFor",
          "RetentionReport.largeBacklogs",
          "RetentionReport.unseen",
          "Routes.brokers",
          "Routes.shardCount",
          "Routes.isCutOff",
          "Routes.layout",
          "Routes.of",
          "Routes.sending",
          "Routes.topics",
          "SendPipeline.flush",
          "TopicServices.list",
          "TopicServices.layout",
          "TopicServices.route",
          "TransactionConflicts.countSince",
          "TransactionServices.hasOwnCheck",
          // Groups, which are not denied.
          "DeadLetterDesk.target",
          "GroupDirectory.consumers",
          "GroupDirectory.createOrMerge",
          "GroupDirectory.createOrUpdate",
          "GroupAdmin.ensureExists",
          "GroupDirectory.validate",
          "GroupAdmin.setPaused",
          "GroupDirectory.find",
          "GroupDirectory.list",
          "GroupDirectory.producers",
          "GroupProgress.places",
          "GroupProgress.waitingForRetry",
          "GroupServices.members",
          "GroupServices.assignableMembers",
          "GroupServices.mixedModeTopics",
          "GroupServices.sharedClientIds",
          "QueueHandover.committed",
          "QueueHandover.shares",
          "ReadRules.forbidden",
          "RequestModes.all",
          "VerificationServices.expect",
          "VerificationServices.verify",
          // Texts of tools.
          "NamedValues.all",
          "NamedValues.find",
          "NamedValues.put",
          "NamedValues.remove",
          // When producers are asked.
          "CheckRulesDesk.all",
          "CheckRulesDesk.of",
          "CheckRulesDesk.put",
          "CheckRulesDesk.remove",
          "CheckRulesDesk.validate",
          // Lists, without what is denied.
          "AuditLog.entries",
          "GroupAdmin.status",
          "GroupAdmin.statuses",
          "GroupAdmin.statusesOf",
          "GroupAdmin.waitingKeys",
          "GroupProgress.all",
          "GroupProgress.backlogOf",
          "GroupProgress.backlogs",
          "GroupProgress.of",
          "GroupProgress.ofTopics",
          "MessageDesk.recallable",
          "MetricHistory.findings",
          "OrderingWaits.blockerOf",
          "OrderingWaits.blockers",
          "OutboxAdmin.rejected",
          "PullChecks.open",
          "RecoveryEvents.held",
          "RecoveryEvents.messages",
          "JobAdmin.list",
          "SagaDesk.findByCommand",
          "SagaDesk.list",
          "SagaDesk.sharedSteps",
          "StreamDesk.list",
          "TransactionContents.of",
          "TransactionDesk.list",
          "TransactionDesk.proposals",
          "TransactionDesk.counts",
          "TransactionDesk.trail");

  private static final PolicyEntry DENIAL =
      new PolicyEntry(
          ResourcePattern.parse("Topic:payroll*").orElseThrow(),
          Set.of(Action.ALL),
          List.of(),
          Decision.DENY);

  private static final Principal OPERATOR =
      new Principal(
          new User(
              "ann",
              new Secret("x"),
              User.Type.NORMAL,
              User.Status.ENABLED,
              Set.of(Role.OPERATE, Role.SETTLE)),
          new Acl("ann", List.of(DENIAL), List.of()));

  @Test
  void noRoleOpensWhatAnEntryDenies() throws Exception {
    Message letter =
        Samples.message(
                "%DLQ%" + DENIED,
                MessageProperties.append("", MessageProperties.RETRY_TOPIC, DENIED))
            .stamped(1, 1, 1);
    EveryCall calls = new EveryCall(new Samples(OPERATOR, DENIED, letter));
    calls.makeAll();

    assertThat(calls.answered()).containsExactlyInAnyOrderElementsOf(ANSWERED);
    calls
        .answers()
        .forEach((call, answer) -> assertThat(tells(answer.orElse(""))).as(call).isFalse());
  }

  @Test
  void whoIsDeniedATopicConsumesNoSagasWhateverElseHeMay() throws Exception {
    List<PolicyEntry> entries = List.of(allowing("Topic:*"), allowing("Group:*"), DENIAL);
    Principal consumer =
        new Principal(
            new User("bob", new Secret("x"), User.Type.NORMAL, User.Status.ENABLED),
            new Acl("bob", entries, List.of()));

    EveryCall calls =
        new EveryCall(new Samples(consumer, SagaDesk.TOPIC, Samples.message(SagaDesk.TOPIC, "")));
    calls.makeAll();

    assertThat(calls.answered())
        .contains("OffsetServices.bounds")
        .doesNotContain("ConsumeServices.pull", "PopServices.pop", "StreamServices.events");
  }

  private static PolicyEntry allowing(String resources) {
    return new PolicyEntry(
        ResourcePattern.parse(resources).orElseThrow(),
        Set.of(Action.SUB),
        List.of(),
        Decision.ALLOW);
  }

  /** Whether there is a message in it, or something about messages. */
  private static boolean tells(Object answer) {
    return switch (answer) {
      case Message message -> Withheld.reason(message).isEmpty();
      case Collection<?> some -> some.stream().anyMatch(DeniedTopicTest::tells);
      case Optional<?> some -> some.isPresent() && tells(some.get());
      case Record record -> tellsOfParts(record);
      default -> false;
    };
  }

  private static boolean tellsOfParts(Record record) {
    String of = record.getClass().getPackageName();
    if (of.endsWith(".transactions") || of.endsWith(".letters")) {
      String text = record.toString();
      if (record.getClass().getEnclosingClass() == null && text.contains(DENIED)) {
        return true;
      }
    }
    return Arrays.stream(record.getClass().getRecordComponents())
        .anyMatch(part -> {
          try {
            Object value = part.getAccessor().invoke(record);
            return value != null && tells(value);
          } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot look into " + record.getClass(), e);
          }
        });
  }
}
