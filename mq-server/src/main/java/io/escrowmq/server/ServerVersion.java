package io.escrowmq.server;

import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.info.BuildProperties;
import org.springframework.stereotype.Component;

/**
 * The version of this build; {@code development} if there is no build information, as when the
 * server runs from class files.
 */
@Component
public record ServerVersion(ObjectProvider<BuildProperties> build) {

  /** Returns the version, for example {@code 1.2.3}. */
  public String text() {
    return Optional.ofNullable(build.getIfAvailable())
        .map(BuildProperties::getVersion)
        .orElse("development");
  }
}
