/**
 * Code shared by HTTP listeners: authentication, login throttling, detection of cross-site
 * requests, and the mapping of errors to status codes. Start at {@link
 * io.escrowmq.spi.protocol.http.BasicLogin}.
 */
@NullMarked
package io.escrowmq.spi.protocol.http;

import org.jspecify.annotations.NullMarked;
