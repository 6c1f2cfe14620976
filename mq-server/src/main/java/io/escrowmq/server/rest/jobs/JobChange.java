package io.escrowmq.server.rest.jobs;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;

/**
 * A request to create or change a job.
 *
 * @param from where a new or reset job begins to read: {@code oldest} (the default), {@code now} or
 *     a time
 * @param owner the user whose permissions the job has; the default is the caller
 * @param preview true to check the change and describe its effect without changing anything
 * @param reset true to delete the job's state and positions
 * @param allowPartial true to accept a change whose results lack input that the job has consumed
 * @param contentVersion that of the preview; if present, the change is refused with 412 unless the
 *     stored job still has this content version. {@code none} only creates a job
 * @param reason the reason, which is kept in the audit log
 */
record JobChange(
    @Nullable String script,
    @Nullable String from,
    @Nullable String owner,
    @Nullable Boolean preview,
    @Nullable Boolean reset,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean allowPartial,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String contentVersion,
    @Nullable String reason) {
  boolean previews() {
    return Boolean.TRUE.equals(preview);
  }

  boolean resets() {
    return Boolean.TRUE.equals(reset);
  }

  boolean allowsPartial() {
    return Boolean.TRUE.equals(allowPartial);
  }

  JobChange asPreview() {
    return new JobChange(script, from, owner, true, reset, allowPartial, null, reason);
  }

  JobChange basedOn(@Nullable String previewed) {
    return new JobChange(script, from, owner, preview, reset, allowPartial, previewed, reason);
  }
}
