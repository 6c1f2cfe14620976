package io.escrowmq.protocol.coap;

import java.util.Optional;
import java.util.Set;
import org.eclipse.californium.core.coap.BlockOption;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.OptionNumberRegistry;
import org.eclipse.californium.core.coap.OptionSet;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.core.coap.Response;

/**
 * Rejects requests with options that the server would otherwise ignore (source: RFC 7252, section
 * 5.4.1). Stateless.
 */
final class CoapOptions {
  private static final Set<Integer> SUPPORTED_CRITICAL =
      Set.of(
          OptionNumberRegistry.URI_HOST,
          OptionNumberRegistry.URI_PORT,
          OptionNumberRegistry.URI_PATH,
          OptionNumberRegistry.URI_QUERY,
          OptionNumberRegistry.ACCEPT,
          OptionNumberRegistry.BLOCK1,
          OptionNumberRegistry.BLOCK2);

  private CoapOptions() {}

  /**
   * Returns the error response for a request with an option that the server cannot honour; empty if
   * the request may proceed.
   *
   * @param leases whether the request would lease a message
   */
  static Optional<Response> refusalOf(Request request, boolean leases) {
    OptionSet options = request.getOptions();
    if (options.hasProxyUri() || options.hasProxyScheme()) {
      return refusal(CoAP.ResponseCode.PROXY_NOT_SUPPORTED, "This server is not a proxy.");
    }
    if (request.getCode() != CoAP.Code.GET && asksForLaterBlock(request)) {
      // The client asks for a later block of a response that Californium no longer has; otherwise
      // Californium would have served the block itself. The error text must be shorter than a
      // block, because Californium would send only the requested block of a longer text.
      return refusal(CoAP.ResponseCode.REQUEST_ENTITY_INCOMPLETE, "Transfer gone.");
    }
    if (leases && options.hasAccept()) {
      return refusal(
          CoAP.ResponseCode.BAD_OPTION,
          "A member of a group cannot choose a format. Omit the option Accept.");
    }
    return options.asSortedList().stream()
        .filter(option -> option.isCritical() && !SUPPORTED_CRITICAL.contains(option.getNumber()))
        .findFirst()
        .flatMap(option ->
            refusal(
                CoAP.ResponseCode.BAD_OPTION,
                "The option %s is not supported, so the request was not carried out. Omit the option."
                    .formatted(option.getDefinition().getName())));
  }

  static boolean asksForLaterBlock(Request request) {
    BlockOption block = request.getOptions().getBlock2();
    return block != null && block.getNum() > 0;
  }

  private static Optional<Response> refusal(CoAP.ResponseCode code, String text) {
    return Optional.of(CoapResponses.text(code, text));
  }

  /**
   * Returns the response, or 4.06 if the response has a content format other than the one that the
   * request accepts.
   */
  static Response accepted(Request request, Response response) {
    OptionSet wanted = request.getOptions();
    OptionSet offered = response.getOptions();
    if (wanted.hasAccept()
        && response.isSuccess()
        && offered.hasContentFormat()
        && offered.getContentFormat() != wanted.getAccept()) {
      return CoapResponses.text(
          CoAP.ResponseCode.NOT_ACCEPTABLE,
          "The content format is "
              + offered.getContentFormat()
              + ", and the server does not convert it.");
    }
    return response;
  }
}
