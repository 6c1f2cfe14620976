package io.escrowmq.archive.s3;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;

/**
 * Holds the end of a request's body back until a precondition has succeeded, and aborts the request
 * if the precondition fails. S3 never stores a partial object (source: Amazon S3 API Reference,
 * PutObject). The body that the SDK receives cannot do this, because the signer reads all of it.
 *
 * @param precondition returns the precondition of the calling thread's request
 */
record ConditionalHttpClient(SdkHttpClient http, Supplier<CompletableFuture<?>> precondition)
    implements SdkHttpClient {

  @Override
  public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
    CompletableFuture<?> condition = precondition.get();
    long length =
        request.httpRequest().firstMatchingHeader("Content-Length").map(Long::parseLong).orElse(0L);
    if (length == 0) {
      condition.join();
      return http.prepareRequest(request);
    }
    ExecutableHttpRequest prepared =
        http.prepareRequest(
            HttpExecuteRequest.builder()
                .request(request.httpRequest())
                .contentStreamProvider(() ->
                    new HeldBody(
                        request.contentStreamProvider().orElseThrow().newStream(),
                        length,
                        condition))
                .build());
    return new ExecutableHttpRequest() {
      @Override
      public HttpExecuteResponse call() throws IOException {
        try {
          return prepared.call();
        } catch (IOException | RuntimeException e) {
          prepared.abort();
          throw e;
        }
      }

      @Override
      public void abort() {
        prepared.abort();
      }
    };
  }

  @Override
  public void close() {
    http.close();
  }

  private static final class HeldBody extends FilterInputStream {
    private final CompletableFuture<?> precondition;
    private long remainingBytes;

    HeldBody(InputStream body, long lengthBytes, CompletableFuture<?> precondition) {
      super(body);
      this.remainingBytes = lengthBytes;
      this.precondition = precondition;
    }

    @Override
    public int read() throws IOException {
      precondition.join();
      return in.read();
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      if (length >= remainingBytes) {
        precondition.join();
      }
      int count = in.read(into, offset, length);
      remainingBytes -= count;
      return count;
    }
  }
}
