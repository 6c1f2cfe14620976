package io.escrowmq.server.settings;

import io.escrowmq.node.NodeStartException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/** The settings {@code escrowmq.jobs}, for the processes that plan and run SQL jobs. */
public record JobSettings(
    @DefaultValue("256MB") DataSize heap,
    @Nullable Integer cores,
    @DefaultValue("30s") Duration sliceTimeout,
    @DefaultValue("10s") Duration planTimeout,
    @Nullable Path destinationsFile,
    @Nullable Path functionsDir,
    @DefaultValue("") String javaOptions) {

  public JobSettings {
    RangeValidator.of(EscrowSettings.PREFIX + ".jobs.")
        .require("heap", heap.toMegabytes() >= 64, " must be at least 64MB")
        .between("cores", cores == null ? 1 : cores, 1, 1024)
        .require("slice-timeout", sliceTimeout.toSeconds() >= 1, " must be at least 1s")
        .require("plan-timeout", planTimeout.toSeconds() >= 1, " must be at least 1s")
        .check();
  }

  /** Returns how many jobs may compute at the same time. */
  public int effectiveCores() {
    return cores == null ? Math.max(1, Runtime.getRuntime().availableProcessors() / 2) : cores;
  }

  /** Throws a {@link NodeStartException} if a file or a folder of these settings cannot be used. */
  void checkFiles() {
    if (destinationsFile != null) {
      var _ = DestinationsFile.read(destinationsFile);
    }
    if (functionsDir != null && !Files.isDirectory(functionsDir)) {
      throw new NodeStartException(
          "The functions of SQL jobs cannot be read",
          "escrowmq.jobs.functions-dir=" + functionsDir,
          "there is no such folder",
          "Specify the folder that contains the jars.");
    }
  }
}
