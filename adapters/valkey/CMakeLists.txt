faultline_room(valkey TARGET WAITS DEPENDS redis)
