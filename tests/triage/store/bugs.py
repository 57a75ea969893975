"""The bugs that are planted in server.py. Setting one to False fixes it."""
TRUSTS_ITS_LEASE = True  # after a pause, an assertion fails
COMPACTS_THE_CACHE = True  # with the cache on, a compaction raises KeyError
MISREADS_ITS_LOG = True  # after it was killed, values have extra digits
