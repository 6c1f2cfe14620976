package io.escrowmq.protocol.coap;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.testkit.Login;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.eclipse.californium.core.CoapClient;
import org.eclipse.californium.core.CoapHandler;
import org.eclipse.californium.core.CoapObserveRelation;
import org.eclipse.californium.core.CoapResponse;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.core.coap.Response;
import org.eclipse.californium.core.config.CoapConfig;
import org.eclipse.californium.core.network.CoapEndpoint;
import org.eclipse.californium.elements.config.Configuration;
import org.eclipse.californium.elements.config.UdpConfig;
import org.eclipse.californium.scandium.DTLSConnector;
import org.eclipse.californium.scandium.config.DtlsConfig;
import org.eclipse.californium.scandium.config.DtlsConnectorConfig;
import org.eclipse.californium.scandium.dtls.pskstore.AdvancedSinglePskStore;

/**
 * A Californium client with its own port, short retransmission intervals and a timeout of some
 * seconds.
 */
final class Sensor implements AutoCloseable {

  private final InetSocketAddress server;
  private final CoapEndpoint endpoint;
  private final String scheme;

  Sensor(InetSocketAddress server, Optional<Login> login) throws IOException {
    this.server = server;
    Configuration configuration =
        new Configuration(CoapConfig.DEFINITIONS, UdpConfig.DEFINITIONS, DtlsConfig.DEFINITIONS)
            .set(CoapConfig.ACK_TIMEOUT, 100, TimeUnit.MILLISECONDS)
            .set(CoapConfig.ACK_TIMEOUT_SCALE, 1.1f)
            .set(CoapConfig.MAX_RETRANSMIT, 23)
            .set(CoapConfig.MAX_RESOURCE_BODY_SIZE, 1 << 20)
            .set(DtlsConfig.DTLS_ROLE, DtlsConfig.DtlsRole.CLIENT_ONLY)
            .set(DtlsConfig.DTLS_RETRANSMISSION_TIMEOUT, 700, TimeUnit.MILLISECONDS)
            .set(DtlsConfig.DTLS_MAX_RETRANSMISSIONS, 3);
    CoapEndpoint.Builder builder = CoapEndpoint.builder().setConfiguration(configuration);
    InetSocketAddress own = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    if (login.isPresent()) {
      builder.setConnector(
          new DTLSConnector(
              DtlsConnectorConfig.builder(configuration)
                  .setAddress(own)
                  .setAdvancedPskStore(
                      new AdvancedSinglePskStore(
                          login.get().user(), login.get().secret().getBytes(UTF_8)))
                  .build()));
    } else {
      builder.setInetSocketAddress(own);
    }
    this.scheme = login.isPresent() ? "coaps" : "coap";
    this.endpoint = builder.build();
    endpoint.start();
  }

  /** Creates a request without sending it. The path may include a query. */
  Request request(CoAP.Code method, String path) {
    return new Request(method).setURI(scheme + "://127.0.0.1:" + server.getPort() + "/" + path);
  }

  Request send(Request request) {
    return request.send(endpoint);
  }

  Response ask(Request request) throws IOException {
    try {
      Response response = send(request).waitForResponse(90_000);
      if (response == null) {
        throw new IOException("no answer", request.getSendError());
      }
      return response;
    } catch (InterruptedException e) {
      request.cancel();
      throw new InterruptedIOException();
    }
  }

  Response ask(CoAP.Code method, String path, String text) throws IOException {
    Request request = request(method, path);
    return ask(text.isEmpty() ? request : request.setPayload(text));
  }

  Response acknowledge(Response message) throws IOException {
    Request request = request(CoAP.Code.DELETE, "");
    message.getOptions().getLocationPath().forEach(request.getOptions()::addUriPath);
    return ask(request);
  }

  /** Observes a path, and adds the code and text of each notification to the queue. */
  CoapObserveRelation observe(String path, BlockingQueue<String> inbox) {
    return new CoapClient()
        .setEndpoint(endpoint)
        .observe(
            request(CoAP.Code.GET, path).setObserve(),
            new CoapHandler() {
              @Override
              public void onLoad(CoapResponse response) {
                inbox.add(response.getCode() + " " + response.getResponseText());
              }

              @Override
              public void onError() {
                inbox.add("failed");
              }
            });
  }

  @Override
  public void close() {
    endpoint.destroy();
  }
}
