package io.escrowmq.server.overview;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.spi.storage.OwnCommand;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Something that somebody should know.
 *
 * @param count how many transactions, messages or clients it is about
 * @param subject the group that it is about, where it is about one
 * @param since since when it has been so, as far as that is known
 * @param text all of it in one sentence
 * @param page the page of the console with the details
 * @param command the command that shows the details
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Finding(
    Code code,
    Severity severity,
    @Nullable Long count,
    @Nullable String subject,
    @Nullable Instant since,
    String text,
    String page,
    String command) {

  public Finding {
    text = OwnCommand.in(text);
    command = OwnCommand.in(command);
  }

  /** How urgent it is. */
  public enum Severity {
    /** Somebody has to do something. */
    ACT,
    /** It may pass by itself. */
    LOOK
  }

  /** What it is. */
  public enum Code {
    /** No message is accepted. */
    NOT_ACCEPTING(Severity.ACT),
    /** Messages are accepted, but the store asks for attention. */
    STORE_DEGRADED(Severity.ACT),
    /** A port's certificate ends soon, or a changed one cannot be used. */
    CERTIFICATE(Severity.ACT),
    /** Nobody is asked about transactions any more. */
    TRANSACTIONS_PARKED(Severity.ACT),
    /** Decisions by hand wait for a second operator. */
    DECISIONS_PROPOSED(Severity.ACT),
    /** Transactions are open and no producer of their group is there to ask. */
    TRANSACTIONS_WITHOUT_PRODUCER(Severity.LOOK),
    /** Steps of sagas are no longer sent. */
    SAGAS_PARKED(Severity.ACT),
    /** Steps of sagas have failed ten times or more. */
    SAGAS_FAILING(Severity.LOOK),
    /** Sagas wait for a step to which no service has ever listened. */
    SAGA_STEP_UNSERVED(Severity.ACT),
    /** Starts and answers have waited for more than 10 s. */
    SAGAS_STALLED(Severity.ACT),
    /** Tasks of a stream application have stopped at an event. */
    STREAM_PARKED(Severity.ACT),
    /** The last commit of a stream application was refused, mostly because of a limit. */
    STREAM_REFUSED(Severity.ACT),
    /** Events wait for a stream application of which no instance runs. */
    STREAM_WITHOUT_INSTANCE(Severity.ACT),
    /** Events have waited for a stream application for half the time that they are kept. */
    STREAM_NEAR_RETENTION(Severity.ACT),
    /** The reset of a stream application has begun and not ended. */
    STREAM_HALF_RESET(Severity.ACT),
    /** A stream application runs, and does not keep up. */
    STREAM_BEHIND(Severity.LOOK),
    /** A group has messages to get, and nobody consumes in it. */
    GROUP_WITHOUT_MEMBER(Severity.ACT),
    /** A group has messages to get, and nobody has consumed in it for long. */
    GROUP_ABANDONED(Severity.LOOK),
    /** Messages failed in a group and wait for another attempt. */
    GROUP_FAILING(Severity.LOOK),
    /** A group does not keep up. */
    GROUP_SLOW(Severity.LOOK),
    /** Clients of a group have the same id, and each gets the messages of all. */
    CLIENT_ID_SHARED(Severity.ACT),
    /** Connections of devices with one client id push each other out. */
    DEVICE_ID_SHARED(Severity.ACT),
    /** Messages were deleted before the session of a device had read them. */
    DEVICE_MISSED_MESSAGES(Severity.ACT),
    /** Other brokers have a part of a topic that devices read, and devices do not get that part. */
    DEVICE_TOPIC_ELSEWHERE(Severity.ACT),
    /** Messages of a group died in the last 24 hours, and nobody sent them again. */
    DEAD_LETTERS(Severity.LOOK),
    /** Messages were deleted before they were read. */
    UNREAD_DELETED(Severity.ACT),
    /** The retention deletes messages soon that a group has not read. */
    UNREAD_EXPIRING(Severity.ACT),
    /** Time passed that the server did not see: messages are kept so much longer. */
    TIME_UNSEEN(Severity.LOOK),
    /** Messages were refused in the last minute because too many were on their way. */
    OVERLOADED(Severity.LOOK);

    private final Severity severity;

    Code(Severity severity) {
      this.severity = severity;
    }

    /** How urgent that is. */
    public Severity severity() {
      return severity;
    }
  }
}
