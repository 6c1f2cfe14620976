package io.escrowmq.server.rest.servers;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.node.backup.BackupException;
import io.escrowmq.node.backup.BackupState;
import io.escrowmq.server.StoreBackups;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Online backups of the server's store. */
@RestController
@AnsweredBy(AnsweredBy.RouteTarget.THIS_SERVER)
@RequestMapping("/api/v1/backups")
record BackupController(StoreBackups backups, ServerAuditRecorder auditRecorder) {

  /**
   * A request for a backup.
   *
   * @param to the name of the backup's folder; derived from the time if absent
   * @param verify whether the backup is read back in full before it counts as finished
   * @param toArchive whether the backup is moved into the archive's bucket, and its folder deleted
   */
  record BackupRequest(
      @Nullable String to, @Nullable Boolean verify, @Nullable Boolean toArchive) {}

  /**
   * A backup.
   *
   * @param state {@code RUNNING}, {@code FINISHED} or {@code FAILED}
   * @param step the current step: {@code SNAPSHOT}, {@code MESSAGES}, {@code FILES}, {@code
   *     VERIFICATION} or {@code UPLOAD}
   * @param done the progress of the step, in messages or bytes; like {@code total}, absent once the
   *     backup has ended
   * @param takenAt the backup contains every write that was acknowledged before this time
   * @param shards the shards in the backup, if the store is replicated
   * @param problem the reason why the backup failed, and the remedy
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record View(
      String id,
      String directory,
      String state,
      @Nullable String step,
      @Nullable Long done,
      @Nullable Long total,
      @Nullable Instant takenAt,
      @Nullable Long bytes,
      @Nullable List<Integer> shards,
      @Nullable BackupFailure problem) {

    static View of(BackupState backup) {
      boolean runs = backup.phase() == BackupState.Phase.RUNNING;
      return new View(
          backup.id(),
          backup.folder().toString(),
          backup.phase().name(),
          runs ? backup.step().name() : null,
          runs ? backup.done() : null,
          runs ? backup.total() : null,
          backup.takenAt().orElse(null),
          backup.takenAt().isPresent() ? backup.bytes() : null,
          backup.shards().isEmpty() ? null : backup.shards(),
          backup.failure().map(BackupFailure::of).orElse(null));
    }
  }

  /** The reason why a backup failed. */
  record BackupFailure(String code, String detail, String hint) {

    static BackupFailure of(BackupException e) {
      return new BackupFailure(codeOf(e), String.valueOf(e.getMessage()), e.remedy());
    }
  }

  /** Starts a backup in a new folder of the server's backup directory. */
  @PostMapping
  ResponseEntity<View> begin(@RequestBody(required = false) @Nullable BackupRequest request) {
    Optional<String> to = Optional.ofNullable(request).map(BackupRequest::to);
    boolean verify = request != null && Boolean.TRUE.equals(request.verify());
    try {
      return backups
          .begin(to, verify, request != null && Boolean.TRUE.equals(request.toArchive()))
          .map(this::recorded)
          .map(begun -> ResponseEntity.status(HttpStatus.ACCEPTED).body(View.of(begun)))
          .orElseThrow(() ->
              ApiException.conflict(
                  "BACKUP_NOT_POSSIBLE",
                  "Several servers share a database, and none of them can back up all of it",
                  "Use the database's own backup tools: docs/operating/backup.md."));
    } catch (BackupException e) {
      throw new ApiException(status(e), codeOf(e), String.valueOf(e.getMessage()), e.remedy());
    }
  }

  private BackupState recorded(BackupState begun) {
    auditRecorder.write("backup.begin", begun.id(), Map.of("directory", begun.folder().toString()));
    // Brokers read this record, so that relays and inboxes keep what a restore needs.
    backups.afterSuccess(takenAt ->
        auditRecorder.write(
            "backup.finish", begun.id(), Map.of("takenAtMs", takenAt.toEpochMilli())));
    return begun;
  }

  /**
   * Returns the progress or the result of a backup.
   *
   * @param id the name of the backup's folder
   */
  @GetMapping("/{id}")
  View show(@PathVariable String id) throws IOException {
    return backups
        .find(id)
        .map(View::of)
        .orElseThrow(() ->
            ApiException.notFound(
                "BACKUP_NOT_FOUND",
                "There is no backup " + id,
                "A backup's id is the name of its folder in escrowmq.backup.dir."));
  }

  private static String codeOf(BackupException e) {
    return "BACKUP_" + e.reason().name().toUpperCase(Locale.ROOT);
  }

  private static HttpStatus status(BackupException e) {
    return switch (e.reason()) {
      case BUSY, EXISTS, NOT_POSSIBLE -> HttpStatus.CONFLICT;
      case NOT_ALLOWED -> HttpStatus.BAD_REQUEST;
      case NOT_FOUND -> HttpStatus.NOT_FOUND;
      case FULL -> HttpStatus.INSUFFICIENT_STORAGE;
      case STOPPED -> HttpStatus.SERVICE_UNAVAILABLE;
      case DAMAGED, FAILED -> HttpStatus.INTERNAL_SERVER_ERROR;
    };
  }
}
