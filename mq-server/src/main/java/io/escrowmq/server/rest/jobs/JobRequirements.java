package io.escrowmq.server.rest.jobs;

import io.escrowmq.server.jobs.DestinationRegistry;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.protocol.jobs.JobPlan;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.stream.coordinator.LateEvents;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.http.HttpStatus;

/**
 * Checks, before a job is stored, that the job will be able to run.
 *
 * @param broker the broker without permission checks
 */
record JobRequirements(BrokerServices broker, StoredJob job) {

  /**
   * Checks that the owner has the job's permissions from the server's address, from which the
   * worker connects. If the caller is the owner, the permissions are also checked for the caller's
   * address, because a job could otherwise bypass an address restriction.
   */
  void checkPermissions(Caller caller) {
    if (!broker.authority().enforced()) {
      return;
    }
    Principal owner =
        broker
            .authority()
            .principal(job.owner())
            .filter(it -> it.canSign() && User.isValidName(job.owner()))
            .orElseThrow(() ->
                ApiException.invalid(
                    "'"
                        + job.owner()
                        + "' cannot own a job: the owner must be an enabled user of this server with a secret that is not hashed",
                    "An administrator can apply the job for such a user with --as USER."));
    InetAddress server = broker.identity().address().getAddress();
    InetAddress client = caller.userName().equals(job.owner()) ? caller.address() : server;
    List<String> missing =
        job.permissions().stream()
            .filter(need -> !isWriteOfOwnLateTopic(need))
            .filter(need ->
                owner.refusal(need, server).or(() -> owner.refusal(need, client)).isPresent())
            .map(need -> need.resource().text() + " " + need.anyOf().iterator().next().label())
            .toList();
    if (!missing.isEmpty()) {
      throw new ApiException(
          HttpStatus.FORBIDDEN,
          "NO_PERMISSION",
          "User "
              + job.owner()
              + " lacks permissions that job "
              + job.name()
              + " needs: "
              + String.join(", ", missing),
          "An administrator can add each one, for example: ./mq acl allow "
              + job.owner()
              + " "
              + missing.getFirst());
    }
  }

  private boolean isWriteOfOwnLateTopic(Need need) {
    String topic = LateEvents.topicOf(job.name());
    return need.equals(new Need(Resource.topic(topic), Action.PUB))
        && isLateTopic(topic)
        && broker.streams().ownsLateTopic(job.name());
  }

  private boolean isLateTopic(String topic) {
    return topic.equals(LateEvents.topicOf(job.name())) && job.plan().outputs().contains(topic);
  }

  void checkTopics(Predicate<String> exists, boolean autoCreate) {
    JobPlan plan = job.plan();
    for (String topic :
        Stream.concat(plan.topicsRead().stream(), plan.topicsWritten().stream()).toList()) {
      if (MessageOrigin.isRetryOrDeadLetter(topic)) {
        throw ApiException.invalid(
            "A job can neither read nor write the retry or dead-letter topic " + topic,
            "Use an application topic.");
      }
    }
    for (JobDelivery delivery : plan.deliveries()) {
      if (delivery.answers().equals(delivery.topic())) {
        throw ApiException.invalid(
            "The answers of table " + delivery.table() + " would be delivered again without end",
            "Set 'answers' to another topic than " + delivery.topic() + ".");
      }
    }
    List<String> missing =
        plan.topicsWritten().stream()
            .filter(exists.negate())
            .filter(it -> !isLateTopic(it))
            .toList();
    if (!autoCreate && !missing.isEmpty()) {
      throw ApiException.notFound(
          "TOPIC_NOT_FOUND",
          "Job "
              + job.name()
              + " writes topics that do not exist, and auto-creation is off: "
              + String.join(", ", missing),
          "Create each one, for example: ./mq topic create " + missing.getFirst());
    }
  }

  /** Checks that the job may use the destinations of its deliveries. */
  void checkDestinations(DestinationRegistry destinations) {
    destinations.reload();
    for (JobDelivery delivery : job.plan().deliveries()) {
      destinations
          .refusal(job.owner(), delivery)
          .ifPresent(cause -> {
            throw new ApiException(
                HttpStatus.BAD_REQUEST,
                "DESTINATION_NOT_ALLOWED",
                "Table " + delivery.table() + " cannot be delivered: " + cause,
                "docs/operating/sql-jobs.md describes destinations.");
          });
    }
  }
}
