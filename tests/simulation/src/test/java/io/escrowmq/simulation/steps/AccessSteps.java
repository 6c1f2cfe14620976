package io.escrowmq.simulation.steps;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.simulation.driver.ApplicationClient;
import io.escrowmq.simulation.driver.Configuration;
import io.escrowmq.simulation.driver.OperatorClient;
import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.BrokerModel;
import io.escrowmq.simulation.model.Restriction;
import io.escrowmq.simulation.model.Restriction.Kind;
import io.escrowmq.spi.protocol.quotas.QuotaAdmin;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import java.util.List;
import java.util.Map;

/** Changes of users, permissions, quotas and other restrictions. */
final class AccessSteps {
  static final List<StepKind> KINDS =
      List.of(
          StepKind.of(Restrict.class, 2, c -> new Restrict(restriction(c))),
          StepKind.of(LiftRestriction.class, 2, c -> new LiftRestriction(c.pick())).always(),
          StepKind.of(RecreateUser.class, 1, _ -> new RecreateUser())
              .onlyWith(Configuration::users));

  private static final QuotaLimits QUOTA =
      new QuotaLimits(Map.of(QuotaKind.MESSAGES_IN, 5L, QuotaKind.MESSAGES_OUT, 5L));

  private AccessSteps() {}

  private static Restriction restriction(Choices choices) {
    Kind kind = choices.of(Kind.class);
    if (!choices.configuration().users()
        && (kind == Kind.TOPIC_DENIED || kind == Kind.USER_DISABLED)) {
      kind = Kind.TOPIC_QUOTA;
    }
    return new Restriction(
        kind,
        switch (kind) {
          case TOPIC_READ_ONLY, TOPIC_DENIED, TOPIC_QUOTA -> choices.topic();
          case GROUP_DISABLED, GROUP_FORBIDDEN, GROUP_PAUSED -> choices.group();
          case USER_DISABLED -> ApplicationClient.USER;
        });
  }

  record Restrict(Restriction restriction) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      return set(broker, restriction, true);
    }
  }

  record LiftRestriction(Pick restriction) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      return restriction.from(broker.model().restrictions(), it -> set(broker, it, false));
    }
  }

  record RecreateUser() implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      broker.operator().services().authority().users().delete(ApplicationClient.USER);
      broker.operator().createApplicationUser();
      return true;
    }
  }

  static boolean set(SimulatedBroker broker, Restriction restriction, boolean inForce) {
    OperatorClient operator = broker.operator();
    BrokerModel model = broker.model();
    String subject = restriction.subject();
    model.setRestricted(restriction, inForce);
    switch (restriction.kind()) {
      case TOPIC_READ_ONLY ->
          operator
              .services()
              .topics()
              .createOrUpdate(operator.configOf(subject, model.topic(subject).settings()));
      case TOPIC_DENIED -> operator.updatePermissions();
      case TOPIC_QUOTA ->
          setQuota(operator.services().operations().quotas(), QuotaEntity.topic(subject), inForce);
      case GROUP_DISABLED -> operator.updateGroup(subject);
      case GROUP_FORBIDDEN ->
          operator
              .groups()
              .readRules()
              .forbid(subject, model.group(subject).spec().topic(), inForce);
      case GROUP_PAUSED -> BrokerAdmin.of(operator.services()).groups().setPaused(subject, inForce);
      case USER_DISABLED ->
          operator.services().authority().users().update(subject, _ -> operator.applicationUser());
    }
    return true;
  }

  private static void setQuota(QuotaAdmin quotas, QuotaEntity entity, boolean inForce) {
    if (inForce) {
      quotas.put(entity, QUOTA);
    } else {
      quotas.remove(entity);
    }
  }
}
