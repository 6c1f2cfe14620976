package io.escrowmq.spring.boot;

/**
 * Where the servers are by the application's settings.
 *
 * @param properties these
 */
record SettingsDetails(EscrowClientProperties properties) implements EscrowConnectionDetails {

  @Override
  public String servers() {
    return properties.servers();
  }

  @Override
  public String user() {
    return properties.user();
  }

  @Override
  public String secret() {
    return properties.secret();
  }
}
