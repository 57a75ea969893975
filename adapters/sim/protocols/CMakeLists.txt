faultline_room(protocols LIGHT DEPENDS simulator)
