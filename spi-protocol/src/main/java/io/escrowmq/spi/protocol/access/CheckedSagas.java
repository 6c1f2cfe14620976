package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ProducerRights;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.protocol.sagas.StepState;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.BodyAccess;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.ProposalValidity;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks one caller's permissions on sagas. The broker sends a saga's commands to the step topics
 * on the caller's behalf, so the caller needs the Pub permission on those topics; otherwise a send
 * to {@link SagaDesk#TOPIC} would bypass topic permissions.
 */
record CheckedSagas(SagaDesk admin, PermissionChecker permissionChecker) implements SagaDesk {
  private static final String END_SUFFIX = "-ended";

  /**
   * Rejects a message to the saga topic if the broker would forward a command from that message to
   * a step's topic to which the caller may not send. A cancellation names no step, and its saga may
   * not exist yet, so the saga engine checks the caller's permissions later.
   *
   * @return the request to store, which names the caller if it is a cancellation
   */
  static SendRequest requireStepTopics(
      BrokerServices broker, PermissionChecker permissionChecker, SendRequest request) {
    if (!request.topic().equals(TOPIC)) {
      return request;
    }
    List<String> topics =
        broker.operations().sagaAdmin().topicsOf(request.body(), request.systemFlag());
    topics.forEach(topic -> permissionChecker.requireTopic(topic, PermissionChecker.PUB));
    if (topics.size() != 1 || !topics.getFirst().endsWith(END_SUFFIX)) {
      return request;
    }
    Principal user = permissionChecker.user();
    if (user.isExternal()) {
      throw permissionChecker.rejection(
          "user %s is not stored on the server, and cannot cancel a saga with a message: turn the saga back instead"
              .formatted(user.name()));
    }
    // The zone of an IPv6 address is omitted, because another server may lack that interface.
    String address = permissionChecker.caller().address().getHostAddress().replaceFirst("%.*", "");
    return withSender(request, address + "\n" + user.login());
  }

  /** Makes a further login's permissions apply to a result of {@link #requireStepTopics}. */
  static SendRequest alsoAs(String login, SendRequest checked) {
    return MessageProperties.find(checked.propertiesText(), SENDER_PROPERTY)
        .filter(_ -> checked.topic().equals(TOPIC))
        .map(sender -> withSender(checked, sender + "\n" + login))
        .orElse(checked);
  }

  private static SendRequest withSender(SendRequest request, String sender) {
    return request.toBuilder()
        .contents(
            MessageProperties.set(request.propertiesText(), SENDER_PROPERTY, sender),
            request.body())
        .build();
  }

  /**
   * Whether the caller may see and decide a half message or delayed message. For a message to
   * {@link SagaDesk#TOPIC}, the caller needs the Pub permission on all step topics, as the sender
   * did. Permission on the saga topic is not enough, because every service may send to that topic.
   */
  static boolean mayDecide(
      BrokerServices broker, PermissionChecker permissionChecker, Message held) {
    if (!held.topic().equals(TOPIC)) {
      return true;
    }
    SagaDesk sagas = broker.operations().sagaAdmin();
    return sagas.topicsOf(held.body(), held.systemFlag()).stream()
            .allMatch(
                topic -> permissionChecker.allows(new Need(Resource.topic(topic), Action.PUB)))
        && sagas.commandTopicOf(held).stream()
            .allMatch(topic ->
                ProducerRights.toDecideReply(topic, held).stream()
                    .anyMatch(permissionChecker::allows));
  }

  /** Throws unless {@link #mayDecide}. The error does not reveal the saga's step topics. */
  static void requireToDecide(
      BrokerServices broker, PermissionChecker permissionChecker, Message held) {
    if (!mayDecide(broker, permissionChecker, held)) {
      throw permissionChecker.rejection(
          ("user %s may not see or decide this saga start or reply: a start requires Pub on every"
                  + " topic that it names, and a reply Sub on its step's topic or Pub on its producer group")
              .formatted(permissionChecker.user().name()));
    }
  }

  @Override
  public Page list(Query query) {
    requireViewRole();
    Page page = admin.list(query);
    return new Page(
        permissionChecker
            .filterAllowed(page.entries(), saga -> denial(saga, PermissionChecker.READ))
            .stream()
            .map(this::asReadable)
            .toList(),
        page.cursor());
  }

  @Override
  public Optional<SagaDetails> find(String id) {
    requireViewRole();
    return admin.find(id).map(this::asReadable);
  }

  private SagaDetails asReadable(SagaDetails all) {
    permissionChecker.throwIfRejected(denial(all.entry(), PermissionChecker.READ));
    BodyAccess bodies = permissionChecker.bodies();
    List<String> topics = stepTopics(all.entry());
    List<SagaDetails.Payloads> payloads = new ArrayList<>();
    for (SagaEntry.Step step : all.entry().steps()) {
      boolean readable =
          permissionChecker.allows(new Need(Resource.topic(step.name()), PermissionChecker.READ));
      payloads.add(
          readable
              ? shown(all.payloads().get(payloads.size()), step.name(), topics)
              : hiddenPayloads());
    }
    List<SagaDetails.Note> notes =
        all.notes().stream()
            .map(it ->
                // The text of a sent command is only the name of its action.
                it.event() == SagaDetails.Event.SENT
                    ? it
                    : new SagaDetails.Note(
                        it.atMs(), it.event(), it.step(), bodies.showError(topics, it.text())))
            .toList();
    return new SagaDetails(asReadable(all.entry()), payloads, notes, all.proposal());
  }

  private SagaEntry asReadable(SagaEntry saga) {
    String cause = permissionChecker.bodies().showError(stepTopics(saga), saga.cause());
    return new SagaEntry(
        saga.id(),
        saga.saga(),
        saga.key(),
        saga.status(),
        saga.startedAtMs(),
        saga.endedAtMs(),
        cause,
        saga.steps());
  }

  /**
   * Applies the masks of all steps, because a command can be composed from other steps' replies.
   */
  private SagaDetails.Payloads shown(
      SagaDetails.Payloads stored, String step, List<String> topics) {
    BodyAccess bodies = permissionChecker.bodies();
    Optional<String> command = bodies.showJson(step, topics, stored.command());
    Optional<String> answer = bodies.showJson(step, topics, stored.answer());
    return command.isPresent() && answer.isPresent()
        ? new SagaDetails.Payloads(command.get(), answer.get(), stored.hidden())
        : hiddenPayloads();
  }

  private static SagaDetails.Payloads hiddenPayloads() {
    return new SagaDetails.Payloads("", "", true);
  }

  private static List<String> stepTopics(SagaEntry saga) {
    return saga.steps().stream().map(SagaEntry.Step::name).toList();
  }

  @Override
  public Verdict steer(String id, SagaWish wish, String operator, String reason) {
    permissionChecker.requireRole(
        wish.kind() == SagaWish.Kind.RETRY ? Role.OPERATE : Role.SETTLE,
        "perform this action on sagas");
    if (permissionChecker.hasDeniedTopics()) {
      admin
          .find(id)
          .map(SagaDetails::entry)
          .ifPresent(saga ->
              permissionChecker.throwIfRejected(
                  denial(saga, PermissionChecker.READ)
                      .or(() -> denial(saga, PermissionChecker.PUB))));
    }
    if (wish.kind().decides()) {
      admin
          .find(id)
          .flatMap(SagaDetails::proposal)
          .flatMap(
              it -> ProposalValidity.reasonToWithdraw(permissionChecker.authority(), it.operator()))
          .ifPresent(
              why -> admin.steer(id, new SagaWish(SagaWish.Kind.WITHDRAW, "", ""), operator, why));
    }
    return admin.steer(id, wish, operator, reason);
  }

  @Override
  public List<String> topicsOf(ByteBuffer body, int systemFlag) {
    permissionChecker.requireTopic(TOPIC, PermissionChecker.PUB);
    return admin.topicsOf(body, systemFlag);
  }

  @Override
  public Optional<SagaEntry> findByCommand(
      String topic, long sinceMs, Predicate<SagaEntry> filter) {
    requireViewRole();
    return admin
        .findByCommand(topic, sinceMs, filter)
        .filter(it -> denial(it, PermissionChecker.READ).isEmpty())
        .map(this::asReadable);
  }

  @Override
  public List<SharedStep> sharedSteps() {
    requireViewRole();
    return permissionChecker.filterAllowed(
        admin.sharedSteps(),
        it -> permissionChecker.denial(Resource.topic(it.step()), PermissionChecker.READ));
  }

  /** Requires the same permissions as starting the saga. */
  @Override
  public Optional<Report> report(String saga, String key, Duration wait) {
    permissionChecker.requireTopic(TOPIC, PermissionChecker.PUB);
    permissionChecker.requireTopic(saga + END_SUFFIX, PermissionChecker.PUB);
    Optional<Report> report = permitted(admin.report(saga, key, Duration.ZERO));
    boolean ended = report.filter(it -> !it.entry().status().isOpen()).isPresent();
    return ended || !wait.isPositive() ? report : permitted(admin.report(saga, key, wait));
  }

  private Optional<Report> permitted(Optional<Report> report) {
    report.stream()
        .flatMap(it -> it.entry().steps().stream())
        .filter(step -> step.state() != StepState.LEFT_OUT)
        .forEach(step -> permissionChecker.requireTopic(step.name(), PermissionChecker.PUB));
    return report;
  }

  @Override
  public Cancellation cancel(String saga, String key, String reason) {
    return report(saga, key, Duration.ZERO).isPresent()
        ? admin.cancel(saga, key, reason)
        : Cancellation.NOT_FOUND;
  }

  private void requireViewRole() {
    permissionChecker.requireRole(Role.LOOK, "view sagas");
  }

  private Optional<String> denial(SagaEntry saga, Set<Action> anyOf) {
    return saga.steps().stream()
        .flatMap(step -> permissionChecker.denial(Resource.topic(step.name()), anyOf).stream())
        .findFirst();
  }

  @Override
  public Optional<String> commandTopicOf(Message reply) {
    Optional<String> topic = admin.commandTopicOf(reply);
    permissionChecker.requireTopic(topic.orElse(TOPIC), PermissionChecker.READ);
    return topic;
  }
}
