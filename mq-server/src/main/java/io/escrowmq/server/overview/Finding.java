package io.escrowmq.server.overview;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.spi.storage.OwnCommand;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A condition that an operator should know about.
 *
 * @param id identifies the condition in the whole cluster, for as long as the condition lasts
 * @param count the number of affected transactions, messages or clients
 * @param subject the affected group or other subject, if there is one
 * @param topic the affected topic, if a subject can have this finding for several topics
 * @param since when the condition began, if known
 * @param text a one-sentence description
 * @param page the console page with the details
 * @param command the command that shows the details
 * @param state only for a finding about the past, which an operator can acknowledge
 * @param acknowledged only in the state {@code ACKNOWLEDGED}
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Finding(
    String id,
    Code code,
    Severity severity,
    @Nullable Long count,
    @Nullable String subject,
    @Nullable String topic,
    @Nullable Instant since,
    String text,
    String page,
    String command,
    @Nullable State state,
    @Nullable Acknowledged acknowledged) {

  public Finding {
    text = OwnCommand.in(text);
    command = OwnCommand.in(command);
  }

  /** Whether the subject of a finding with this page is a stream application. */
  public static boolean isOfStream(String page) {
    return page.startsWith(DetailsLink.stream("").page());
  }

  /** The urgency of a finding. */
  public enum Severity {
    /** Money or messages are at risk now, and a person must act. */
    ACT,
    /** The condition can wait for working hours, or may resolve by itself. */
    LOOK
  }

  /** The state of a finding about the past. */
  public enum State {
    /** No operator has acknowledged the latest occurrence. */
    OPEN,
    /** An operator has dealt with the finding, which has the severity {@code LOOK}. */
    ACKNOWLEDGED
  }

  /**
   * An operator's acknowledgement.
   *
   * @param user empty if the server does not authenticate users
   */
  public record Acknowledged(Instant at, String user, String note) {}

  /** How the findings of several brokers combine. */
  enum Scope {
    /** Each broker counts its own part, and the cluster's count is the sum. */
    SUMMED,
    /** All brokers see the same condition, and the cluster's count is the highest. */
    SHARED,
    /** The cause or the remedy differs between brokers, so each broker has its own finding. */
    LOCAL
  }

  /** The condition that a finding reports. Conditions with the same remedy share a code. */
  public enum Code {
    /** The broker accepts no messages, or its store is degraded. */
    STORE_FAILING(Severity.ACT, Scope.LOCAL),
    /**
     * One of a cluster's several databases does not respond, or is refused. Replaces the findings
     * about its shards and about the work that waits for them. Urgent if the database has shards.
     */
    DATABASE_UNAVAILABLE(Severity.ACT, Scope.SHARED),
    /**
     * The store's database lacks indexes that the server cannot create. The text has the
     * statements.
     */
    STORE_INDEXES_OUTDATED(Severity.LOOK, Scope.LOCAL),
    /** Shards have too few replicas, or one on a member that has been silent for ten minutes. */
    REPLICAS_MISSING(Severity.LOOK, Scope.SHARED),
    /** One zone has the majority of a shard's replicas, although a better placement exists. */
    ZONE_MAJORITY(Severity.LOOK, Scope.SHARED),
    /** The move of a replica has made no progress for five minutes. */
    MOVE_STALLED(Severity.LOOK, Scope.SHARED),
    /**
     * The store was restored or copied, and uploads nothing to the archive until an operator
     * confirms with {@code mq archive take} that the original store is gone.
     */
    ARCHIVE_NOT_TAKEN(Severity.LOOK, Scope.SHARED),
    /** Requests to the archive's bucket fail. */
    ARCHIVE_UNREACHABLE(Severity.ACT, Scope.SHARED),
    /** An archived object is missing or damaged. */
    ARCHIVE_DAMAGED(Severity.ACT, Scope.LOCAL),
    /**
     * Messages have waited for their upload for more than twice the configured time, or more
     * archived topics have messages than a broker supports.
     */
    ARCHIVE_SLOW(Severity.LOOK, Scope.LOCAL),
    /** The bucket rejects the deletion of an expired object, for example under a legal hold. */
    ARCHIVE_UNDELETABLE(Severity.LOOK, Scope.LOCAL),
    /**
     * A port's certificate expires soon, or a changed certificate cannot be used. Urgent from a day
     * before the expiry.
     */
    CERTIFICATE(Severity.ACT, Scope.SHARED),
    /** Users' secrets cannot be decrypted, because their key is lost or their rows are damaged. */
    SECRETS_UNREADABLE(Severity.LOOK, Scope.SHARED),
    /** The file with the encryption keys has become missing, unreadable or invalid. */
    KEY_FILE_UNUSABLE(Severity.LOOK, Scope.SHARED),
    /** Delayed messages or retries are due, but the store fails to release them. */
    DELAYED_FAILING(Severity.LOOK, Scope.SUMMED),
    /** A stored ACL entry does not match the resources that it appears to name. */
    PERMISSION_WITHOUT_EFFECT(Severity.LOOK, Scope.SHARED),
    /** The settings of a user, topic, group or other object differ between brokers. */
    BROKERS_DIFFER(Severity.LOOK, Scope.SHARED),
    /** A broker cannot follow the catalog, and may miss changes such as revocations. */
    CATALOG_FAILING(Severity.LOOK, Scope.LOCAL),
    /** The last call to the LDAP directory or the OpenID provider failed. */
    LOGIN_PROVIDER_DOWN(Severity.LOOK, Scope.SHARED),
    /** Transactions are parked: their check-backs are used up, and an operator must decide them. */
    TRANSACTIONS_PARKED(Severity.ACT, Scope.SUMMED),
    /** An operator has proposed commits or rollbacks that a second operator must confirm. */
    DECISIONS_PROPOSED(Severity.LOOK, Scope.SUMMED),
    /**
     * Transactions are open, and no connected producer can answer their check-backs or may roll
     * them back.
     */
    PRODUCERS_ABSENT(Severity.LOOK, Scope.SUMMED),
    /**
     * Requests contradicted recorded decisions in the last 24 hours, such as a commit after a
     * rollback.
     */
    TRANSACTION_CONFLICTS(Severity.LOOK, Scope.SUMMED),
    /** Sagas are parked: the broker no longer retries their steps, and waits for an operator. */
    SAGAS_PARKED(Severity.ACT, Scope.SUMMED),
    /** Steps of sagas have failed ten times or more. */
    SAGAS_FAILING(Severity.LOOK, Scope.SUMMED),
    /** Sagas wait for a step to which no service has ever subscribed. */
    SAGA_STEP_UNSERVED(Severity.ACT, Scope.SHARED),
    /**
     * Services with different databases use the same name for a saga step. Urgent while they answer
     * in turn.
     */
    SAGA_STEP_SHARED(Severity.ACT, Scope.SHARED),
    /**
     * Saga starts, step replies or messages for another shard have waited for more than 10 s.
     * Urgent after two minutes.
     */
    BROKER_STALLED(Severity.ACT, Scope.SUMMED),
    /**
     * Tasks of a stream application have stopped at an event that fails, and wait for an operator.
     */
    STREAM_PARKED(Severity.ACT, Scope.SUMMED),
    /** The last commit of a stream application was rejected, usually because of a limit. */
    STREAM_REFUSED(Severity.ACT, Scope.SHARED),
    /**
     * A group or a stream application has unconsumed messages and no consumer, or a group keeps old
     * messages that it does not consume.
     */
    CONSUMERS_ABSENT(Severity.LOOK, Scope.SUMMED),
    /** A topic's unfinished messages are near or at its quota, at which it refuses sends. */
    BACKLOG_QUOTA(Severity.ACT, Scope.LOCAL),
    /** Retention will soon delete messages that a group or a stream application has not read. */
    MESSAGES_EXPIRING(Severity.ACT, Scope.SUMMED),
    /** The reset of a stream application has started but not finished. */
    STREAM_HALF_RESET(Severity.LOOK, Scope.SHARED),
    /** Events have recently come too late for the results of a stream application or an SQL job. */
    LATE_EVENTS(Severity.LOOK, Scope.SUMMED),
    /** The watermark of a stream application does not advance. */
    STREAM_STALLED(Severity.LOOK, Scope.SHARED),
    /** A group or a stream application is running but does not keep up. */
    CONSUMERS_BEHIND(Severity.LOOK, Scope.SUMMED),
    /**
     * An SQL job has failed or cannot proceed, or its destination has been unavailable for a minute
     * or rejects a message.
     */
    JOB_UNHEALTHY(Severity.ACT, Scope.SHARED),
    /**
     * An SQL job runs a script that can give wrong results, and that would be refused as a new job.
     */
    JOB_DEFECT(Severity.LOOK, Scope.SHARED),
    /** The file with the destinations of SQL jobs has become missing or invalid. */
    DESTINATIONS_FILE_UNUSABLE(Severity.LOOK, Scope.SHARED),
    /** Messages failed in a group and wait for a retry. */
    GROUP_FAILING(Severity.LOOK, Scope.SUMMED),
    /**
     * A queue or an ordering key of a group has stopped at a message. Urgent after five minutes.
     */
    GROUP_BLOCKED(Severity.ACT, Scope.SUMMED),
    /** An operator has paused a group. */
    GROUP_PAUSED(Severity.LOOK, Scope.SUMMED),
    /** The consumers of a group wait for a dependency that is down. */
    DEPENDENCY_DOWN(Severity.LOOK, Scope.SUMMED),
    /** Several clients of a group, or several devices, use the same client id. */
    ID_SHARED(Severity.LOOK, Scope.SHARED),
    /** Devices use at least 80 percent of a limit, in total or for one user. */
    DEVICE_LIMIT_NEAR(Severity.LOOK, Scope.SHARED),
    /**
     * Messages were deleted before a group, the session of a device or a link had read them. Not
     * urgent for a topic that no group reads.
     */
    MESSAGES_LOST(Severity.ACT, Scope.SUMMED),
    /**
     * Other brokers hold part of a topic that devices read, and devices do not receive that part.
     */
    DEVICE_TOPIC_ELSEWHERE(Severity.ACT, Scope.SHARED),
    /** A linked site has had no contact for 15 minutes. */
    LINK_SILENT(Severity.LOOK, Scope.SHARED),
    /**
     * A queue or topic of a link is not being copied, or two stores link under the same site name.
     */
    LINK_BROKEN(Severity.ACT, Scope.LOCAL),
    /** A linked store was wiped or restored, or lost its last writes. */
    LINK_SITE_RESET(Severity.LOOK, Scope.SHARED),
    /**
     * The relay of an outbox has not reported for a minute or has failed for 10 s, or a committed
     * row has waited for more than a minute. A silent relay is urgent if rows waited at its last
     * report.
     */
    OUTBOX_NOT_SENDING(Severity.ACT, Scope.SHARED),
    /** An outbox table has rows that cannot be sent. */
    OUTBOX_REJECTED(Severity.ACT, Scope.SHARED),
    /** An outbox has kept its sent messages, but its current relay keeps none. */
    OUTBOX_NOT_KEEPING(Severity.LOOK, Scope.SHARED),
    /** The SQL routines beside an outbox are older than those of the server that relays it. */
    ROUTINES_OUTDATED(Severity.LOOK, Scope.SHARED),
    /**
     * A group has open dead letters from the last 24 hours, or keeps older ones, which delays inbox
     * cleaning.
     */
    DEAD_LETTERS_OPEN(Severity.LOOK, Scope.SUMMED),
    /**
     * The broker's store or the database of an application went back in time, or an application on
     * a copy of a database was refused.
     */
    RECOVERY_EVENT(Severity.ACT, Scope.SHARED),
    /**
     * The members of a group subscribe to different topics, so queues are not read; or their
     * different filters skipped each other's messages in the last 24 hours.
     */
    SUBSCRIPTIONS_DIFFER(Severity.LOOK, Scope.SHARED),
    /**
     * The official push consumer in POP mode may have dropped failed messages without a dead letter
     * in the last 24 hours.
     */
    GROUP_POSSIBLE_DROPS(Severity.LOOK, Scope.SHARED),
    /**
     * The wall clock jumped ahead. Retention does not count the skipped time, so messages are kept
     * longer by that amount.
     */
    TIME_UNSEEN(Severity.LOOK, Scope.LOCAL),
    /** Messages were rejected in the last minute because too many were in flight. */
    OVERLOADED(Severity.LOOK, Scope.SUMMED),
    /** A broker has more findings with the code in {@code subject} than the overview lists. */
    FINDINGS_OMITTED(Severity.LOOK, Scope.SHARED);

    private final Severity severity;
    private final Scope scope;

    Code(Severity severity, Scope scope) {
      this.severity = severity;
      this.scope = scope;
    }

    /** Returns the highest severity of a finding with this code. */
    public Severity severity() {
      return severity;
    }

    /** Whether stopping an application or wiping its broker is enough to cause the finding. */
    boolean isOrdinaryInDevelopment() {
      return this == CONSUMERS_ABSENT;
    }

    /** Whether a shard that cannot be served is enough to cause the finding on other shards. */
    boolean followsFromOutage() {
      return this == BROKER_STALLED || this == CATALOG_FAILING;
    }

    /** Whether the finding's text has the cause, which may or may not be an unserved shard. */
    boolean mayFollowFromOutage() {
      return this == OUTBOX_NOT_SENDING;
    }

    Scope scope() {
      return scope;
    }
  }
}
