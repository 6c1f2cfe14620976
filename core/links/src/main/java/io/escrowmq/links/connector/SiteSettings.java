package io.escrowmq.links.connector;

import io.escrowmq.links.LinkEngine;
import io.escrowmq.links.protocol.LinkLimits;
import java.util.List;

/**
 * A server's site name and the links that the server opens.
 *
 * @param version the server's version, which is reported to other sites
 */
public record SiteSettings(String name, String version, List<LinkSettings> links) {

  /** The settings of a server that opens no links, but accepts links from other sites. */
  public static final SiteSettings DEFAULT =
      new SiteSettings(LinkEngine.DEFAULT_SITE, "", List.of());

  public SiteSettings {
    LinkLimits.checkSite(name);
    links = List.copyOf(links);
    if (links.stream().filter(it -> it.kind() == LinkSettings.Kind.ROCKETMQ).count() > 1) {
      throw new IllegalArgumentException(
          "only one link can have kind=rocketmq, because a store is migrated from one cluster");
    }
    if (links.stream().anyMatch(it -> it.site().equals(name))) {
      throw new IllegalArgumentException(
          "this server and the other end of a link are both named "
              + name
              + ": set escrowmq.site to this site's own name");
    }
  }

  /**
   * Returns the links of one shard of a cluster. Every shard sends its own queues to other sites,
   * but only shard 0, which serves MQTT and CoAP clients, receives messages from them.
   */
  public SiteSettings ofShard(int shard) {
    return shard == 0
        ? this
        : new SiteSettings(
            name,
            version,
            links.stream()
                .filter(it -> !it.outbound().isEmpty())
                .map(it ->
                    new LinkSettings(
                        it.site(),
                        it.kind(),
                        it.remote(),
                        it.outbound(),
                        List.of(),
                        it.maxBytesPerSecond(),
                        it.linger()))
                .toList());
  }
}
