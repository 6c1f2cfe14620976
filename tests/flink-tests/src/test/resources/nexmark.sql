-- The questions of the Nexmark benchmark (https://github.com/nexmark/nexmark), for the tables of NexmarkTables.
-- q4 and q6 are left out because they aggregate updating results, q15 and q16 because one group has too many distinct values.

-- q0: every bid
SELECT * FROM bid

-- q1: prices in another currency
SELECT auction, bidder, price * 0.908 AS euros, ts FROM bid

-- q2: the bids of some auctions
SELECT price, auction FROM bid WHERE auction % 123 = 0

-- q3: sellers of one category in three states, with an added time bound
SELECT p.name, p.state, a.id FROM person p JOIN auction a ON p.id = a.seller
WHERE p.state IN ('CA', 'ID', 'OR') AND a.category = 10 AND a.ts BETWEEN p.ts AND p.ts + INTERVAL '1' HOUR

-- q5: the auctions with the most bids in each hopping window
WITH counts AS (SELECT auction, window_start AS opens, window_end AS closes, COUNT(*) AS bids
  FROM TABLE(HOP(TABLE bid, DESCRIPTOR(ts), INTERVAL '2' SECOND, INTERVAL '10' SECOND)) GROUP BY window_start, window_end, auction)
SELECT c.auction, c.bids FROM counts c JOIN (SELECT opens, closes, MAX(bids) AS most FROM counts GROUP BY opens, closes) m
ON c.opens = m.opens AND c.closes = m.closes AND c.bids >= m.most

-- q7: the highest bid of each window, as a window join
SELECT b.auction, b.bidder, b.price FROM (SELECT * FROM TABLE(TUMBLE(TABLE bid, DESCRIPTOR(ts), INTERVAL '10' SECOND))) b
JOIN (SELECT window_start, window_end, MAX(price) AS highest FROM TABLE(TUMBLE(TABLE bid, DESCRIPTOR(ts), INTERVAL '10' SECOND)) GROUP BY window_start, window_end) m
ON b.price = m.highest AND b.window_start = m.window_start AND b.window_end = m.window_end

-- q8: people who register and sell in the same window
SELECT p.id, p.name, p.window_start
FROM (SELECT window_start, window_end, id, name FROM TABLE(TUMBLE(TABLE person, DESCRIPTOR(ts), INTERVAL '10' SECOND)) GROUP BY window_start, window_end, id, name) p
JOIN (SELECT window_start, window_end, seller FROM TABLE(TUMBLE(TABLE auction, DESCRIPTOR(ts), INTERVAL '10' SECOND)) GROUP BY window_start, window_end, seller) a
ON a.seller = p.id AND a.window_start = p.window_start AND a.window_end = p.window_end

-- q9: the winning bid of each auction, with an added constant time bound. The earlier of equal bids wins
SELECT id, item, bidder, price FROM (
  SELECT a.id, a.item, b.bidder, b.price, ROW_NUMBER() OVER (PARTITION BY a.id ORDER BY b.price DESC, b.ts) AS place
  FROM auction a, bid b WHERE b.auction = a.id AND b.ts BETWEEN a.ts AND a.ts + INTERVAL '20' SECOND AND b.ts <= a.expires)
WHERE place <= 1

-- q10: bids with the day and minute by which they would be filed
SELECT auction, price, DATE_FORMAT(ts, 'yyyy-MM-dd') AS bid_day, DATE_FORMAT(ts, 'HH:mm') AS bid_minute FROM bid

-- q11: bids per session of a bidder, with the table function
SELECT bidder, window_start, window_end, COUNT(*) AS bids
FROM TABLE(SESSION(TABLE bid PARTITION BY bidder, DESCRIPTOR(ts), INTERVAL '10' SECOND)) GROUP BY window_start, window_end, bidder

-- q12: bids per bidder and window of arrival time
SELECT bidder, window_start, window_end, COUNT(*) AS bids FROM TABLE(TUMBLE(TABLE arrivals, DESCRIPTOR(ts), INTERVAL '10' SECOND)) GROUP BY window_start, window_end, bidder

-- q13: bids with a row of a side table
SELECT b.auction, b.price, l.label FROM bid b JOIN labels FOR SYSTEM_TIME AS OF PROCTIME() AS l ON l.id = MOD(b.auction, 25)

-- q14: a calculation with a Java function
SELECT auction, price * 0.908 AS euros, occurrences(url, 'c') AS letters,
  CASE WHEN HOUR(ts) BETWEEN 8 AND 18 THEN 'light' WHEN HOUR(ts) IN (7, 19) THEN 'other' ELSE 'night' END AS shift
FROM bid WHERE price * 0.908 > 1000000 AND price * 0.908 < 50000000

-- q17: statistics per auction and day. Flink truncates the average of integers
SELECT auction, DATE_FORMAT(ts, 'yyyy-MM-dd') AS bid_day, COUNT(*) AS bids, COUNT(*) FILTER (WHERE price < 10000) AS low,
  COUNT(*) FILTER (WHERE price BETWEEN 10000 AND 999999) AS medium, COUNT(*) FILTER (WHERE price > 999999) AS high,
  MIN(price) AS lowest, MAX(price) AS highest, FLOOR(AVG(price)) AS mean, SUM(price) AS total
FROM bid GROUP BY auction, DATE_FORMAT(ts, 'yyyy-MM-dd')

-- q18: the last bid of each bidder in each auction
SELECT auction, bidder, price, url FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY auction, bidder ORDER BY ts DESC) AS place FROM bid) WHERE place = 1

-- q19: the ten highest bids of each auction
SELECT * FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY auction ORDER BY price DESC) AS place FROM bid) WHERE place <= 10

-- q20: bids with their auction in one category, with an added time bound
SELECT b.bidder, b.price, a.item, a.seller, a.expires FROM bid b JOIN auction a ON a.id = b.auction AND b.ts BETWEEN a.ts AND a.ts + INTERVAL '1' HOUR
WHERE a.category = 10

-- q21: the number of each bid's channel
SELECT * FROM (SELECT auction, price, CASE LOWER(channel) WHEN 'apple' THEN '0' WHEN 'google' THEN '1' WHEN 'facebook' THEN '2' WHEN 'baidu' THEN '3'
  ELSE REGEXP_EXTRACT(url, '[?&]channel_id=([0-9]+)', 1) END AS channel_id FROM bid) WHERE channel_id IS NOT NULL

-- q22: the directories of each bid's URL
SELECT price, SPLIT_INDEX(url, '/', 3) AS level1, SPLIT_INDEX(url, '/', 4) AS level2, SPLIT_INDEX(url, '/', 5) AS level3 FROM bid
