faultline_tests(nemesis_player DEPENDS nemesis)
