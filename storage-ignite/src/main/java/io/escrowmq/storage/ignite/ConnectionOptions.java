package io.escrowmq.storage.ignite;

import io.escrowmq.database.store.DatabasePassword;
import io.escrowmq.spi.storage.OptionReader;
import io.escrowmq.spi.storage.StorageOption;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ignite.client.SslConfiguration;

/** The addresses and credentials for the client connectors and the REST servers of a cluster. */
record ConnectionOptions(
    List<String> addresses,
    List<URI> managementUrls,
    String username,
    DatabasePassword password,
    SslConfiguration tls) {

  private static final int MAX_PORT = 65_535;

  private static final StorageOption ADDRESSES =
      StorageOption.text(
              "addresses", "", "Client connectors of all Ignite nodes, as `host:10800,host:10800`.")
          .ifUnset("required by `ignite`");
  private static final StorageOption MANAGEMENT_URLS =
      StorageOption.text(
              "management-urls",
              "",
              "REST servers of all nodes, separated by commas, for reading their durability settings.")
          .ifUnset("the hosts of `addresses`, with port 10300, or 10400 with TLS");
  private static final StorageOption USERNAME =
      StorageOption.text("username", "", "User for Ignite's basic authentication.")
          .ifUnset("no authentication");
  private static final StorageOption PASSWORD =
      StorageOption.secret("password", "Password of the user.").ifUnset("empty");
  private static final StorageOption TRUST_STORE =
      StorageOption.path(
              "trust-store",
              "PKCS #12 or JKS file with the authority of the nodes' certificates. Turns TLS on.")
          .ifUnset("no TLS");
  private static final StorageOption TRUST_STORE_PASSWORD =
      StorageOption.secret("trust-store-password", "Password of the trust store.").ifUnset("empty");
  private static final StorageOption KEY_STORE =
      StorageOption.path(
              "key-store", "PKCS #12 or JKS file with this server's key, for mutual TLS.")
          .ifUnset("no client certificate");
  private static final StorageOption KEY_STORE_PASSWORD =
      StorageOption.secret("key-store-password", "Password of the key store.").ifUnset("empty");

  static final List<StorageOption> ALL =
      List.of(
          ADDRESSES,
          MANAGEMENT_URLS,
          USERNAME,
          PASSWORD,
          DatabasePassword.FILE,
          TRUST_STORE,
          TRUST_STORE_PASSWORD,
          KEY_STORE,
          KEY_STORE_PASSWORD);

  static ConnectionOptions read(OptionReader reader) {
    requireWith(reader, PASSWORD, USERNAME);
    requireWith(reader, TRUST_STORE_PASSWORD, TRUST_STORE);
    requireWith(reader, KEY_STORE, TRUST_STORE);
    requireWith(reader, KEY_STORE_PASSWORD, KEY_STORE);
    SslConfiguration tls =
        SslConfiguration.builder()
            .enabled(!reader.text(TRUST_STORE).isEmpty())
            .trustStorePath(reader.text(TRUST_STORE))
            .trustStorePassword(reader.verbatim(TRUST_STORE_PASSWORD))
            .keyStorePath(reader.text(KEY_STORE).isEmpty() ? null : reader.text(KEY_STORE))
            .keyStorePassword(reader.verbatim(KEY_STORE_PASSWORD))
            .build();
    List<URI> nodes = endpoints(reader, ADDRESSES, "//", "db1:10800,db2:10800");
    return new ConnectionOptions(
        nodes.stream().map(URI::getAuthority).toList(),
        managementUrls(reader, nodes, tls.enabled()),
        reader.text(USERNAME),
        DatabasePassword.of(reader, PASSWORD),
        tls);
  }

  private static List<URI> managementUrls(OptionReader reader, List<URI> nodes, boolean tls) {
    String scheme = tls ? "https" : "http";
    String port = tls ? ":10400" : ":10300";
    if (reader.text(MANAGEMENT_URLS).isEmpty()) {
      return nodes.stream()
          .map(node -> URI.create(scheme + "://" + node.getHost() + port))
          .toList();
    }
    List<URI> urls = endpoints(reader, MANAGEMENT_URLS, "", scheme + "://db1" + port);
    if (urls.stream().anyMatch(url -> !scheme.equals(url.getScheme()))) {
      reader.refuse(
          MANAGEMENT_URLS.key(),
          "must begin with https:// if trust-store is set, and with http:// otherwise");
    }
    return urls;
  }

  private static List<URI> endpoints(
      OptionReader reader, StorageOption option, String prefix, String example) {
    List<URI> endpoints = new ArrayList<>();
    for (String entry : reader.text(option).split(",", -1)) {
      // The error omits the value, which may contain a password.
      parseEndpoint(prefix + entry.strip())
          .ifPresentOrElse(
              endpoints::add,
              () ->
                  reader.refuse(
                      option.key(),
                      "must list Ignite's nodes, separated by commas, for example " + example));
    }
    return List.copyOf(endpoints);
  }

  private static Optional<URI> parseEndpoint(String text) {
    try {
      return Optional.of(new URI(text))
          .filter(uri -> uri.getHost() != null && uri.getUserInfo() == null)
          .filter(uri -> uri.getPort() != 0 && uri.getPort() <= MAX_PORT)
          .filter(uri -> !uri.getAuthority().endsWith(":"))
          .filter(uri ->
              uri.getPath().length() <= 1 && uri.getQuery() == null && uri.getFragment() == null);
    } catch (URISyntaxException e) {
      return Optional.empty();
    }
  }

  private static void requireWith(OptionReader reader, StorageOption option, StorageOption needed) {
    if (!reader.verbatim(option).isEmpty() && reader.text(needed).isEmpty()) {
      reader.refuse(option.key(), "has no effect without " + needed.setting());
    }
  }

  /** Omits the passwords. */
  @Override
  public String toString() {
    return String.join(",", addresses);
  }
}
