package io.escrowmq.spring.boot;

/**
 * The connection details from the application's settings.
 *
 * @param properties the settings
 */
record PropertiesConnectionDetails(EscrowClientProperties properties)
    implements EscrowConnectionDetails {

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
