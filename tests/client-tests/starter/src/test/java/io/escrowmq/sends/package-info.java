/** What an application can do with the messages that it sends; start at {@code SendsIT}. */
@NullMarked
package io.escrowmq.sends;

import org.jspecify.annotations.NullMarked;
