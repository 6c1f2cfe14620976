package io.escrowmq.archive.s3;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The URL of a bucket with an optional prefix. In path style the bucket is the first segment of the
 * path; in virtual-hosted style it is part of the host name.
 */
public record S3Address(String origin, List<String> segments) {

  private static final Pattern PATH = Pattern.compile("(/[\\w-][\\w.-]*){0,20}/?");
  private static final Pattern AMAZON_VIRTUAL_HOST =
      Pattern.compile(".+\\.s3[.-].*amazonaws\\.com.*");
  private static final int MAX_PORT = 65_535;

  /** Returns empty unless the text is an HTTP URL with only a host, a port and a plain path. */
  public static Optional<S3Address> parse(String text) {
    URI url;
    try {
      url = new URI(text);
    } catch (URISyntaxException _) {
      return Optional.empty();
    }
    if (!text.matches("(?i)https?://[^@?#]+")
        || url.getHost() == null
        || url.getPort() > MAX_PORT
        || !PATH.matcher(url.getRawPath()).matches()) {
      return Optional.empty();
    }
    return Optional.of(
        new S3Address(
            (url.getScheme() + "://" + url.getRawAuthority()).toLowerCase(Locale.ROOT),
            Stream.of(url.getRawPath().split("/")).filter(it -> !it.isEmpty()).toList()));
  }

  /** Whether the host name is known to contain the bucket. */
  public boolean isVirtualHosted() {
    return AMAZON_VIRTUAL_HOST.matcher(origin).matches();
  }

  /** Returns the regional token service of an Amazon bucket; empty for other object stores. */
  public Optional<String> stsEndpoint(String region) {
    return Stream.of(".amazonaws.com", ".amazonaws.com.cn")
        .filter(origin::endsWith)
        .findFirst()
        .map(domain -> "https://sts." + region + domain);
  }

  /**
   * Returns the bucket's URL without the prefix. In path style, {@code segments} must not be empty.
   */
  public String bucketUrl(boolean pathStyle) {
    return pathStyle ? origin + "/" + segments.getFirst() : origin;
  }

  public String prefix(boolean pathStyle) {
    return segments.stream()
        .skip(pathStyle ? 1 : 0)
        .map(it -> it + "/")
        .collect(Collectors.joining());
  }
}
