package io.escrowmq.server.rest.jobs;

import io.escrowmq.job.protocol.JobDestination;
import io.escrowmq.job.protocol.PlannerRequest;
import io.escrowmq.job.protocol.PlannerResponse;
import io.escrowmq.server.jobs.DestinationRegistry;
import io.escrowmq.server.jobs.PlannerClient.PlannerSession;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.protocol.jobs.JobPlan;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.User;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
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

  void checkTopics(boolean autoCreate) {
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
            .filter(topic -> broker.topics().route(topic).isEmpty())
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

  /**
   * Checks the destinations of the job's deliveries. A database is not checked again if the script
   * is unchanged, so that an interrupted change can be completed while the database is down.
   */
  void checkDestinations(DestinationRegistry destinations, PlannerSession planner) {
    destinations.reload();
    Map<String, JobDestination> allowed = destinations.allowedFor(job);
    boolean changed =
        broker
            .operations()
            .jobs()
            .find(job.name())
            .filter(it -> it.script().equals(job.script()))
            .isEmpty();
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
      if (changed && allowed.get(delivery.table()) instanceof JobDestination.Jdbc database) {
        planner.call(
            new PlannerRequest.CheckDatabase(job.name(), job.script(), delivery, database),
            PlannerResponse.Done.class);
      }
    }
  }
}
