package io.escrowmq.server.settings;

import io.escrowmq.links.connector.LinkSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/** The settings below {@code escrowmq.link.NAME}. */
public record LinkOptions(
    @DefaultValue("escrowmq") LinkSettings.Kind kind,
    @Nullable String servers,
    @Nullable String user,
    @Nullable String secret,
    @Nullable Path secretFile,
    @Nullable Boolean tls,
    @Nullable Path tlsAuthority,
    @Nullable String up,
    @Nullable String down,
    Map<String, String> filter,
    @Nullable DataSize maxRate,
    @DefaultValue("0s") Duration gather) {

  public LinkOptions {
    filter = filter == null ? Map.of() : Map.copyOf(filter);
  }

  @Override
  public String toString() {
    return "link to " + servers;
  }
}
