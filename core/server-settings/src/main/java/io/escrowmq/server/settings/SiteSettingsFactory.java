package io.escrowmq.server.settings;

import io.escrowmq.links.connector.LinkSettings;
import io.escrowmq.links.connector.RemoteServers;
import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.links.session.TopicMapping;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.spi.protocol.BrokerException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.springframework.util.unit.DataSize;

/** Validates the settings of links, and reads the files that they name. */
final class SiteSettingsFactory {

  static final String LINK = EscrowSettings.PREFIX + ".link";
  private static final Duration MAX_GATHER = Duration.ofMinutes(10);
  private static final Pattern LOOPBACK =
      Pattern.compile("(?i)(localhost|127(\\.\\d+){3}|\\[::1]):\\d+");

  private final String ownSite;
  private final String name;
  private final String prefix;
  private final LinkOptions options;

  private SiteSettingsFactory(String ownSite, String name, LinkOptions options) {
    this.ownSite = ownSite;
    this.name = name;
    this.prefix = LINK + "." + name + ".";
    this.options = options;
  }

  static SiteSettings from(EscrowSettings settings) {
    String site = settings.site().strip();
    List<LinkSettings> links = new ArrayList<>();
    new TreeMap<>(settings.link())
        .forEach((name, options) -> links.add(new SiteSettingsFactory(site, name, options).link()));
    return checked(EscrowSettings.PREFIX + ".site", () -> new SiteSettings(site, version(), links));
  }

  private LinkSettings link() {
    return switch (options.kind()) {
      case ESCROWMQ -> siteLink();
      case ROCKETMQ -> rocketMqLink();
    };
  }

  private LinkSettings rocketMqLink() {
    require(
        options.up() == null
            && options.down() == null
            && options.filter().isEmpty()
            && options.maxRate() == null
            && options.gather().isZero(),
        "kind",
        "a link from RocketMQ copies the migrated topics, and has none of the settings up, down, filter, max-rate and gather");
    RemoteServers remote = remote(Objects.requireNonNullElse(options.user(), ""));
    require(
        remote.user().isEmpty() == remote.secret().isEmpty(),
        "user",
        "set both the user and its secret, or neither");
    return checked(
        LINK + "." + name,
        () ->
            new LinkSettings(name, options.kind(), remote, List.of(), List.of(), 0, Duration.ZERO));
  }

  private LinkSettings siteLink() {
    require(options.user() == null, "user", "a site logs in under its own name, escrowmq.site");
    List<TopicMapping> up = topics("up", options.up());
    List<TopicMapping> down = topics("down", options.down());
    require(!up.isEmpty() || !down.isEmpty(), "up", "the link has no topics: set up, down or both");
    for (String topic : options.filter().keySet()) {
      require(
          Stream.concat(up.stream(), down.stream()).anyMatch(it -> it.source().equals(topic)),
          "filter." + topic,
          "neither up nor down has the source topic " + topic);
    }
    DataSize rate = options.maxRate();
    require(rate == null || rate.toKilobytes() >= 1, "max-rate", "the rate must be at least 1KB");
    Duration gather = options.gather();
    require(
        !gather.isNegative() && gather.compareTo(MAX_GATHER) <= 0,
        "gather",
        "the time must be from 0s to 10m");
    RemoteServers remote = remote(ownSite);
    return checked(
        LINK + "." + name,
        () ->
            new LinkSettings(
                name, options.kind(), remote, up, down, rate == null ? 0 : rate.toBytes(), gather));
  }

  private List<TopicMapping> topics(String key, @Nullable String text) {
    String list = Objects.requireNonNullElse(text, "").replace("{site}", ownSite);
    return checked(prefix + key, () -> TopicMapping.parseAll(list)).stream()
        .map(topic ->
            checked(
                prefix + "filter." + topic.source(),
                () ->
                    topic.withFilter(
                        options
                            .filter()
                            .getOrDefault(topic.source(), "")
                            .replace("{site}", ownSite))))
        .toList();
  }

  private RemoteServers remote(String user) {
    List<String> addresses = ListSetting.split(options.servers(), "[;,]");
    Path authority = options.tlsAuthority();
    boolean tls =
        Objects.requireNonNullElse(
            options.tls(),
            authority != null || !addresses.stream().allMatch(LOOPBACK.asMatchPredicate()));
    require(tls || authority == null, "tls-authority", "the setting has no effect with tls=false");
    String secret =
        SecretFileReader.read(prefix + "secret-file", options.secretFile(), options.secret());
    Optional<SSLContext> context =
        tls ? Optional.of(TrustedAuthorities.read(prefix, authority)) : Optional.empty();
    return checked(
        prefix + "servers",
        () -> new RemoteServers(addresses, user, Objects.requireNonNullElse(secret, ""), context));
  }

  private void require(boolean condition, String key, String violation) {
    if (!condition) {
      throw invalid(prefix + key, violation, null);
    }
  }

  private static <T> T checked(String setting, Supplier<T> value) {
    try {
      return value.get();
    } catch (BrokerException e) {
      throw invalid(setting, e.describe(), e);
    } catch (IllegalArgumentException e) {
      throw invalid(setting, String.valueOf(e.getMessage()), e);
    }
  }

  private static NodeStartException invalid(String setting, String why, @Nullable Exception cause) {
    return new NodeStartException(
        "The settings of a link are invalid",
        setting,
        why,
        "Correct the setting; see docs/operating/edge.md.",
        cause);
  }

  private static String version() {
    try (InputStream file =
        SiteSettingsFactory.class.getResourceAsStream("/META-INF/build-info.properties")) {
      Properties build = new Properties();
      if (file != null) {
        build.load(file);
      }
      return build.getProperty("build.version", "development");
    } catch (IOException e) {
      throw new UncheckedIOException("the server's version cannot be read", e);
    }
  }
}
