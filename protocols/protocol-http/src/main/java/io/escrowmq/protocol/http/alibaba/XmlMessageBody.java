package io.escrowmq.protocol.http.alibaba;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.HashFunctions;
import java.nio.ByteBuffer;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * A message body in a form that XML can carry. A body that is not text, or has characters that XML
 * forbids, is Base64-encoded; the property {@link #ENCODING} marks such a body, in both requests
 * and responses.
 */
public record XmlMessageBody(String text, boolean base64) {

  static final String ENCODING = "EMQ_BODY";
  static final String BASE64 = "base64";

  /**
   * Returns the XML form of a text body: the text itself, or Base64 if the text has characters that
   * XML forbids.
   */
  public static XmlMessageBody of(String text) {
    return XmlDocumentWriter.canRepresent(text)
        ? new XmlMessageBody(text, false)
        : new XmlMessageBody(Base64.getEncoder().encodeToString(text.getBytes(UTF_8)), true);
  }

  /**
   * Decodes the body of a send request.
   *
   * @param encoding the value of the encoding property; null if it is absent
   */
  static ByteBuffer bytes(String text, @Nullable String encoding) {
    if (encoding == null) {
      return ByteBuffer.wrap(text.getBytes(UTF_8));
    }
    if (!encoding.equals(BASE64)) {
      throw FlatXml.refused("The property " + ENCODING + " is '" + encoding + "', not " + BASE64);
    }
    try {
      return ByteBuffer.wrap(Base64.getDecoder().decode(text));
    } catch (IllegalArgumentException e) {
      throw FlatXml.refused(
          "The body is not Base64, although the property " + ENCODING + " declares that it is");
    }
  }

  /** Returns the body MD5 as the SDKs define it: the digest of the body's text. */
  static String md5(String text) {
    return HashFunctions.md5Hex(ByteBuffer.wrap(text.getBytes(UTF_8)));
  }
}
