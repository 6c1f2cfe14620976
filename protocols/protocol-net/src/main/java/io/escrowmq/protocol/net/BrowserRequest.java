package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.http.PageRules;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request that a web page may have sent to a port that serves no pages.
 *
 * @param headers returns the value of a header, or null if the header is absent
 */
public record BrowserRequest(String method, Function<String, @Nullable String> headers)
    implements PageRules.Asked {

  /**
   * Returns the reason to reject the request, if it uses an unknown host name or comes from another
   * site.
   */
  public Optional<PageRules.Refusal> refusal(PageRules rules) {
    return rules.ofHost(this).or(() -> rules.ofPage(this));
  }

  @Override
  public String host() {
    return Objects.requireNonNullElse(headers.apply("Host"), "");
  }

  /**
   * Returns a header's value, but null for {@code Sec-Fetch-Mode}. {@link PageRules} uses that
   * header to allow users to follow links from other sites, and this port has no page to link to.
   */
  @Override
  public @Nullable String header(String name) {
    return name.equals("Sec-Fetch-Mode") ? null : headers.apply(name);
  }
}
